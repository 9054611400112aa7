; The Windows service `dynakvd`.

; Runs a program without a window. Its exit code is in $0.
!macro Run COMMAND
  nsExec::ExecToLog '${COMMAND}'
  Pop $0
!macroend

; Returns only when the process has ended, because Windows locks its file until then.
!macro StopService
  ${For} $1 0 239
    ; Every five seconds, because a service refuses to stop while it starts.
    IntOp $0 $1 % 10
    ${If} $0 = 0
      !insertmacro Run '"$SYSDIR\net.exe" stop dynakvd'
    ${EndIf}
    ${IfNot} ${FileExists} "$INSTDIR\dynakvd.exe"
      ${Break}
    ${EndIf}
    ClearErrors
    FileOpen $0 "$INSTDIR\dynakvd.exe" a
    ${IfNot} ${Errors}
      FileClose $0
      ${Break}
    ${EndIf}
    Sleep 500
  ${Next}
!macroend

; Creates the service, or keeps the one that is there, with the changes of its administrator.
!macro CreateService
  !insertmacro Run '"$SYSDIR\sc.exe" query dynakvd'
  ${If} $0 != 0
    !insertmacro Run '"$SYSDIR\sc.exe" create dynakvd binPath= "\"$INSTDIR\dynakvd.exe\" --service \"$Data\dynakv.conf\"" start= auto obj= "NT AUTHORITY\LocalService" DisplayName= "DynaKV"'
    ${If} $0 != 0
      MessageBox MB_ICONSTOP "Windows did not create the service (error $0). Restart Windows, then try again." /SD IDOK
      SetErrorLevel 3
      Abort
    ${EndIf}
    !insertmacro Run '"$SYSDIR\sc.exe" description dynakvd "Distributed key-value store"'
    !insertmacro Run '"$SYSDIR\sc.exe" sidtype dynakvd unrestricted'
    !insertmacro Run '"$SYSDIR\sc.exe" privs dynakvd SeChangeNotifyPrivilege'
    !insertmacro Run '"$SYSDIR\sc.exe" failure dynakvd reset= 86400 actions= restart/5000/restart/30000/restart/60000'
  ${EndIf}
!macroend

!macro DeleteFirewallRule
  !insertmacro Run '"$SYSDIR\netsh.exe" advfirewall firewall delete rule name="DynaKV"'
!macroend

!macro DeleteService
  !insertmacro Run '"$SYSDIR\sc.exe" delete dynakvd'
  !insertmacro DeleteFirewallRule
!macroend

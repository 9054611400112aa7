; The Windows service `dynakvd`.

; The account of the service has a security identifier of its own, which Windows derives from the name
; of the service. So other services cannot read the data.
!define SERVICE_SID "S-1-5-80-208295554-3645901197-2501409531-1444005358-590339899"

; Runs a program without a window. Its exit code is in $0.
!macro Run COMMAND
  nsExec::ExecToLog '${COMMAND}'
  Pop $0
!macroend

; Returns only when the process has ended, because Windows locks its file until then.
!macro StopService
  !insertmacro Run '"$SYSDIR\net.exe" stop dynakvd'
  ${For} $1 1 240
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
    !insertmacro Run '"$SYSDIR\sc.exe" description dynakvd "Distributed key-value store"'
    !insertmacro Run '"$SYSDIR\sc.exe" sidtype dynakvd unrestricted'
    !insertmacro Run '"$SYSDIR\sc.exe" privs dynakvd SeChangeNotifyPrivilege'
    !insertmacro Run '"$SYSDIR\sc.exe" failure dynakvd reset= 86400 actions= restart/5000/restart/30000/restart/60000'
  ${EndIf}
!macroend

!macro DeleteService
  !insertmacro Run '"$SYSDIR\sc.exe" delete dynakvd'
  !insertmacro Run '"$SYSDIR\netsh.exe" advfirewall firewall delete rule name="DynaKV"'
!macroend

; Creates the data directory. Only administrators can read the secret, and only the service the data.
!macro CreateDataDirectory
  CreateDirectory "$Data"
  !insertmacro Run '"$SYSDIR\icacls.exe" "$Data" /setowner *S-1-5-32-544 /T /C'
  !insertmacro Run '"$SYSDIR\icacls.exe" "$Data" /inheritance:r /grant:r *S-1-5-18:(OI)(CI)F *S-1-5-32-544:(OI)(CI)F *${SERVICE_SID}:(OI)(CI)RX'
  CreateDirectory "$Data\data"
  CreateDirectory "$Data\log"
  !insertmacro Run '"$SYSDIR\icacls.exe" "$Data\data" /grant:r *${SERVICE_SID}:(OI)(CI)M'
  !insertmacro Run '"$SYSDIR\icacls.exe" "$Data\log" /grant:r *${SERVICE_SID}:(OI)(CI)M'
!macroend

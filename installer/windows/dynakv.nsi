; SPDX-License-Identifier: GPL-3.0-or-later
;
; The installer for Windows. build.sh defines VERSION, OUTPUT, LICENCE, STAGE, a directory with the folders
; common, server, client and admin, and BUILD, with files.nsh, which deletes their files again.
;
; Silent installation: dynakv-VERSION.exe /S with these options:
;   /PARTS=server,client,admin   what to install (default: all, or what is installed)
;   /LISTEN=HOST:PORT            address of the server (default: 127.0.0.1:6660)
;   /JOIN=HOST:PORT              a node of the cluster to join
;   /SECRET=TEXT or FILE         the secret of that cluster
;   /FIREWALL                    let other machines through the firewall
;   /D=DIRECTORY                 must be the last option, without quotes
; /LISTEN, /JOIN and /SECRET have no effect if there is a configuration already.
; `uninstall.exe /S` keeps the data. `uninstall.exe /S /PURGE` deletes it.

Unicode true
Target amd64-unicode
ManifestDPIAware true
ManifestSupportedOS Win10
RequestExecutionLevel admin
SetCompressor /SOLID lzma
SetDateSave off ; So that two builds give the same file.
CRCCheck force

!include "FileFunc.nsh"
!include "LogicLib.nsh"
!include "MUI2.nsh"
!include "nsDialogs.nsh"
!include "WinMessages.nsh"
!include "WordFunc.nsh"

Var Data     ; C:\ProgramData\DynaKV
Var Listen
Var Join
Var Secret
Var Firewall ; 1: open the ports.
Var Upgrade  ; 1: DynaKV is installed already.

!macro Refuse TEXT
  MessageBox MB_ICONSTOP "${TEXT}" /SD IDOK
  SetErrorLevel 2
  Quit
!macroend

!include "data.nsh"
!include "service.nsh"
!include "path.nsh"

!define UNINSTALL_KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\DynaKV"

Name "DynaKV"
OutFile "${OUTPUT}"
InstallDir "$PROGRAMFILES64\DynaKV"
VIProductVersion "${VERSION}.0"
VIAddVersionKey ProductName "DynaKV"
VIAddVersionKey ProductVersion "${VERSION}"
VIAddVersionKey FileVersion "${VERSION}"
VIAddVersionKey FileDescription "DynaKV installer"
VIAddVersionKey LegalCopyright "The DynaKV authors. GPL 3 or later"

!define MUI_ICON "${BUILD}/dynakv.ico"
!define MUI_UNICON "${BUILD}/dynakv.ico"
!define MUI_ABORTWARNING
!insertmacro MUI_PAGE_WELCOME
!insertmacro MUI_PAGE_LICENSE "${LICENCE}"
!insertmacro MUI_PAGE_COMPONENTS
!define MUI_PAGE_CUSTOMFUNCTION_PRE skipForUpgrade
!insertmacro MUI_PAGE_DIRECTORY
Page custom showNetworkPage leaveNetworkPage
!insertmacro MUI_PAGE_INSTFILES
!insertmacro MUI_PAGE_FINISH
!insertmacro MUI_UNPAGE_CONFIRM
!insertmacro MUI_UNPAGE_COMPONENTS
!insertmacro MUI_UNPAGE_INSTFILES
!insertmacro MUI_LANGUAGE "English"

; Windows does not replace a program that runs.
!macro RefuseWhileRunning NAME
  ${If} ${FileExists} "$INSTDIR\${NAME}"
    ClearErrors
    FileOpen $0 "$INSTDIR\${NAME}" a
    ${If} ${Errors}
      !insertmacro Refuse "${NAME} is running. Close it, then try again."
    ${EndIf}
    FileClose $0
  ${EndIf}
!macroend

Section "-Prepare"
  Call prepareServer ; Before any change, because it can refuse.
  !insertmacro RefuseWhileRunning dynakv.exe
  !insertmacro RefuseWhileRunning dynakv-admin.exe
  !insertmacro StopService
  !insertmacro RefuseWhileRunning dynakvd.exe
  ${If} $Upgrade = 1
    ExecWait '"$INSTDIR\uninstall.exe" /S /UPGRADE _?=$INSTDIR' ; Removes the files of the old version.
  ${EndIf}
  SetOutPath "$INSTDIR"
  File /r "${STAGE}/common/*"
SectionEnd

Section "Server" Server
  SetOutPath "$INSTDIR"
  File /r "${STAGE}/server/*"
  Call configure
SectionEnd

Section "Command line" Client
  SetOutPath "$INSTDIR"
  File /r "${STAGE}/client/*"
  !insertmacro ChangePath add
SectionEnd

Section "DynaKV Admin" Admin
  SetOutPath "$INSTDIR"
  File /r "${STAGE}/admin/*"
  CreateShortcut "$SMPROGRAMS\DynaKV Admin.lnk" "$INSTDIR\dynakv-admin.exe"
SectionEnd

Section "-Finish"
  WriteUninstaller "$INSTDIR\uninstall.exe"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "DisplayName" "DynaKV"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "DisplayVersion" "${VERSION}"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "DisplayIcon" "$INSTDIR\uninstall.exe"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "Publisher" "The DynaKV authors"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "InstallLocation" "$INSTDIR"
  WriteRegStr HKLM "${UNINSTALL_KEY}" "UninstallString" '"$INSTDIR\uninstall.exe"'
  WriteRegStr HKLM "${UNINSTALL_KEY}" "QuietUninstallString" '"$INSTDIR\uninstall.exe" /S'
  WriteRegDWORD HKLM "${UNINSTALL_KEY}" "NoModify" 1
  WriteRegDWORD HKLM "${UNINSTALL_KEY}" "NoRepair" 1
  ${GetSize} "$INSTDIR" "/S=0K" $0 $1 $2
  WriteRegDWORD HKLM "${UNINSTALL_KEY}" "EstimatedSize" $0

  ; What an earlier installation had, and this one has not.
  ${IfNot} ${SectionIsSelected} ${Client}
    !insertmacro ChangePath remove
  ${EndIf}
  ${IfNot} ${SectionIsSelected} ${Admin}
    Delete "$SMPROGRAMS\DynaKV Admin.lnk"
  ${EndIf}
  ${IfNot} ${SectionIsSelected} ${Server}
    !insertmacro DeleteService
    Return
  ${EndIf}

  !insertmacro CreateService
  ${If} $Firewall = 1
    !insertmacro DeleteFirewallRule
    !insertmacro Run '"$SYSDIR\netsh.exe" advfirewall firewall add rule name="DynaKV" dir=in action=allow protocol=TCP program="$INSTDIR\dynakvd.exe"'
  ${EndIf}
  ReadRegDWORD $0 HKLM "SYSTEM\CurrentControlSet\Services\dynakvd" "Start"
  ${If} $0 = 2 ; Not if the administrator starts it by hand.
    !insertmacro Run '"$SYSDIR\net.exe" start dynakvd'
    ${If} $0 != 0
      MessageBox MB_ICONEXCLAMATION "The server did not start. The reason is in $Data\log\dynakvd.log." /SD IDOK
      SetErrorLevel 3
    ${EndIf}
  ${EndIf}
SectionEnd

!insertmacro MUI_FUNCTION_DESCRIPTION_BEGIN
  !insertmacro MUI_DESCRIPTION_TEXT ${Server} "Stores the data. Runs as a service, also when nobody is logged in."
  !insertmacro MUI_DESCRIPTION_TEXT ${Client} "The program dynakv, for terminals and scripts."
  !insertmacro MUI_DESCRIPTION_TEXT ${Admin} "A window that shows the keys and the nodes of a cluster."
!insertmacro MUI_FUNCTION_DESCRIPTION_END

; Selects or deselects a part.
!macro SelectPart SECTION IS_WANTED
  ${If} ${IS_WANTED}
    !insertmacro SelectSection ${SECTION}
  ${Else}
    !insertmacro UnselectSection ${SECTION}
  ${EndIf}
!macroend

!macro SelectNamedPart SECTION NAME
  ${WordFind} ",$1," ",${NAME}," "E+1{" $2
  ${If} ${Errors}
    !insertmacro UnselectSection ${SECTION}
  ${Else}
    !insertmacro SelectSection ${SECTION}
  ${EndIf}
!macroend

Function .onInit
  SetRegView 64
  SetShellVarContext all
  StrCpy $Data "$APPDATA\DynaKV"
  ReadRegStr $0 HKLM "${UNINSTALL_KEY}" "InstallLocation"
  ${If} $0 != ""
    StrCpy $Upgrade 1
    StrCpy $INSTDIR $0
    !insertmacro SelectPart ${Server} `${FileExists} "$INSTDIR\dynakvd.exe"`
    !insertmacro SelectPart ${Client} `${FileExists} "$INSTDIR\dynakv.exe"`
    !insertmacro SelectPart ${Admin} `${FileExists} "$INSTDIR\dynakv-admin.exe"`
  ${EndIf}

  ${GetParameters} $0
  ClearErrors
  ${GetOptions} $0 "/PARTS=" $1
  ${IfNot} ${Errors}
    !insertmacro SelectNamedPart ${Server} server
    !insertmacro SelectNamedPart ${Client} client
    !insertmacro SelectNamedPart ${Admin} admin
  ${EndIf}
  ${GetOptions} $0 "/JOIN=" $Join
  ${GetOptions} $0 "/SECRET=" $Secret
  StrCpy $Listen "127.0.0.1:6660"
  ClearErrors
  ${GetOptions} $0 "/LISTEN=" $1
  ${IfNot} ${Errors}
    StrCpy $Listen $1
  ${EndIf}
  ClearErrors
  ${GetOptions} $0 "/FIREWALL" $1
  ${IfNot} ${Errors}
    StrCpy $Firewall 1
  ${EndIf}
  ${If} ${Silent}
    Call checkSecret
    ${If} $0 != ""
      !insertmacro Refuse "$0"
    ${EndIf}
  ${EndIf}
FunctionEnd

; Sets $0 to the reason why $Join and $Secret cannot be used, or to nothing.
Function checkSecret
  StrCpy $0 ""
  StrCpy $1 $Secret 5
  ${If} $Secret == ""
    ${If} $Join != ""
      StrCpy $0 "To join a cluster, the server needs its secret."
    ${EndIf}
  ${ElseIf} $1 != "dks1_"
  ${AndIfNot} ${FileExists} "$Secret"
    StrCpy $0 "There is no file $Secret, and a secret begins with dks1_."
  ${EndIf}
FunctionEnd

; An upgrade stays in its directory, because the service and the PATH name it.
Function skipForUpgrade
  ${If} $Upgrade = 1
    Abort
  ${EndIf}
FunctionEnd

Function prepareServer
  ${If} ${SectionIsSelected} ${Server}
    Call protectData
  ${EndIf}
FunctionEnd

; Writes the configuration and the secret, unless there are some.
Function configure
  ${IfNot} ${FileExists} "$Data\dynakv.conf"
    StrCpy $1 $Secret 5
    ${If} $1 == "dks1_"
      FileOpen $0 "$Data\cluster.secret" w
      FileWrite $0 "$Secret$\r$\n"
      FileClose $0
    ${ElseIf} $Secret != ""
      System::Call 'kernel32::CopyFileW(w "$Secret", w "$Data\cluster.secret", i 0)'
    ${ElseIfNot} ${FileExists} "$Data\cluster.secret"
      SetOutPath "$INSTDIR"
      File "${STAGE}/client/dynakv.exe"
      !insertmacro Run '"$INSTDIR\dynakv.exe" secret "$Data\cluster.secret"'
      Delete "$INSTDIR\dynakv.exe"
    ${EndIf}
    ${IfNot} ${FileExists} "$Data\cluster.secret"
      MessageBox MB_ICONSTOP "The file $Data\cluster.secret could not be created. Please try again." /SD IDOK
      SetErrorLevel 3
      Abort
    ${EndIf}
    FileOpen $0 "$Data\dynakv.conf" w
    FileWrite $0 "# Configuration of the DynaKV server. `dynakvd --help` lists all options.$\r$\n"
    FileWrite $0 "# After a change, restart the service: net stop dynakvd, then net start dynakvd$\r$\n$\r$\n"
    FileWrite $0 "# Other machines can connect only if this is not 127.0.0.1, but for example 0.0.0.0:6660.$\r$\n"
    FileWrite $0 "listen = $Listen$\r$\n"
    ${If} $Join != ""
      FileWrite $0 "join = $Join$\r$\n"
    ${EndIf}
    FileWrite $0 "data-dir = $Data\data$\r$\n"
    FileWrite $0 "$\r$\n# All nodes of a cluster need the same secret.$\r$\n"
    FileWrite $0 "cluster-secret-file = $Data\cluster.secret$\r$\n"
    FileClose $0
  ${EndIf}
FunctionEnd

Var OthersButton
Var JoinField
Var SecretField
Var FirewallBox

Function showNetworkPage
  ${IfNot} ${SectionIsSelected} ${Server}
    Abort ; Skips the page.
  ${ElseIf} ${FileExists} "$Data\dynakv.conf"
    Call skipForUpgrade
  ${EndIf}
  !insertmacro MUI_HEADER_TEXT "Network" "Who can use the server?"
  nsDialogs::Create 1018
  Pop $0
  ${If} ${FileExists} "$Data\dynakv.conf"
    ${NSD_CreateLabel} 0 0 100% 24u "The server keeps the addresses in $Data\dynakv.conf."
    Pop $0
    ${NSD_CreateCheckBox} 0 26u 100% 12u "Let other machines through the Windows firewall"
  ${Else}
    Call addAddressFields
    ${NSD_CreateCheckBox} 12u 110u 95% 12u "Let other machines through the Windows firewall (TCP ports 6660 and 16660)"
  ${EndIf}
  Pop $FirewallBox
  ${If} $Firewall = 1
    ${NSD_Check} $FirewallBox
  ${EndIf}
  nsDialogs::Show
FunctionEnd

Function addAddressFields
  ${NSD_CreateRadioButton} 0 0 100% 12u "Only programs on this machine"
  Pop $0
  ${NSD_Check} $0
  ${NSD_CreateRadioButton} 0 16u 100% 12u "Other machines too, with the secret of the cluster"
  Pop $OthersButton
  ${NSD_CreateLabel} 12u 36u 95% 10u "Join a cluster: address of one of its nodes, for example 192.0.2.10:6660"
  Pop $0
  ${NSD_CreateText} 12u 47u 80% 13u "$Join"
  Pop $JoinField
  ${NSD_CreateLabel} 12u 66u 95% 10u "Secret of that cluster, or the file that contains it"
  Pop $0
  ${NSD_CreateText} 12u 77u 80% 13u "$Secret"
  Pop $SecretField
  ${NSD_CreateLabel} 12u 94u 95% 10u "Leave both empty to start a new cluster."
  Pop $0
FunctionEnd

Function leaveNetworkPage
  ${NSD_GetState} $FirewallBox $Firewall
  ${If} ${FileExists} "$Data\dynakv.conf"
    Return
  ${EndIf}
  ${NSD_GetText} $JoinField $Join
  ${NSD_GetText} $SecretField $Secret
  Call checkSecret
  StrCpy $Listen "127.0.0.1:6660"
  ${NSD_GetState} $OthersButton $1
  ${If} $1 = ${BST_CHECKED}
    StrCpy $Listen "0.0.0.0:6660"
  ${ElseIf} $Join != ""
  ${OrIf} $Firewall = ${BST_CHECKED}
    StrCpy $0 'To join a cluster or to open the firewall, choose "Other machines too".'
  ${EndIf}
  ${If} $0 != ""
    MessageBox MB_ICONEXCLAMATION "$0"
    Abort ; Stays on the page.
  ${EndIf}
FunctionEnd

Section "un.Programs"
  SectionIn RO
  !insertmacro RefuseWhileRunning dynakv.exe
  !insertmacro RefuseWhileRunning dynakv-admin.exe
  !insertmacro StopService
  !include "${BUILD}/files.nsh"
  ${GetParameters} $0
  ClearErrors
  ${GetOptions} $0 "/UPGRADE" $1
  ${If} ${Errors}
    !insertmacro DeleteService
    !insertmacro ChangePath remove
    Delete "$SMPROGRAMS\DynaKV Admin.lnk"
    DeleteRegKey HKLM "${UNINSTALL_KEY}"
    Delete "$INSTDIR\uninstall.exe"
    RMDir "$INSTDIR"
  ${EndIf}
SectionEnd

Section /o "un.Data and settings" Purge
  RMDir /r "$Data"
SectionEnd

Function un.onInit
  SetRegView 64
  SetShellVarContext all
  StrCpy $Data "$APPDATA\DynaKV"
  ${GetParameters} $0
  ClearErrors
  ${GetOptions} $0 "/PURGE" $1
  ${IfNot} ${Errors}
    !insertmacro SelectSection ${Purge}
  ${EndIf}
FunctionEnd

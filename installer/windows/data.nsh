; The directory $Data. Every user can create it, or put files into it, before the installer has protected it.

; Windows derives this security identifier from the name of the service. So other services cannot read the data.
!define SERVICE_SID "S-1-5-80-208295554-3645901197-2501409531-1444005358-590339899"

; Refuses unless PATH belongs to SYSTEM, to Administrators or to the administrator who installs.
!macro RequireTrustedOwner PATH
  StrCpy $R4 "unknown"
  ; Opens a file or directory to read its owner, and does not follow a link.
  System::Call 'kernel32::CreateFileW(w "${PATH}", i 0x20000, i 7, p 0, i 3, i 0x02200000, p 0) p .R2'
  System::Call 'advapi32::GetSecurityInfo(p R2, i 1, i 1, *p .R3, p 0, p 0, p 0, *p) i .R6'
  System::Call 'kernel32::CloseHandle(p R2)'
  System::Alloc 128
  Pop $R2
  System::Call 'advapi32::GetTokenInformation(p -4, i 1, p R2, i 128, *i)' ; The user of this process.
  System::Call '*$R2(p .R2)'
  System::Call 'advapi32::ConvertSidToStringSidW(p R2, *p .R2)'
  System::Call 'kernel32::lstrcpyW(w .R5, p R2)'
  ${If} $R6 == 0
    System::Call 'advapi32::ConvertSidToStringSidW(p R3, *p .R3)'
    System::Call 'kernel32::lstrcpyW(w .R4, p R3)'
  ${EndIf}
  ${If} $R4 != "S-1-5-18"
  ${AndIf} $R4 != "S-1-5-32-544"
  ${AndIf} $R4 != $R5
    !insertmacro Refuse "${PATH} belongs to another user, who could control the server. Delete it. If you trust it, make Administrators its owner."
  ${EndIf}
!macroend

; Creates or takes over a directory that only administrators, SYSTEM and the service can use.
!macro ProtectDirectory PATH SERVICE_RIGHTS
  System::Call 'advapi32::ConvertStringSecurityDescriptorToSecurityDescriptorW(w "O:BAD:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;${SERVICE_RIGHTS};;;${SERVICE_SID})", i 1, *p .R0, p 0)'
  System::Call '*(p 24, p R0, p 0) p .R1' ; SECURITY_ATTRIBUTES
  System::Call 'kernel32::CreateDirectoryW(w "${PATH}", p R1)'
  !insertmacro RequireTrustedOwner "${PATH}"
  System::Call 'advapi32::GetSecurityDescriptorDacl(p R0, *i, *p .R1, *i)'
  ; 0x80000004: sets the access list, and inherits nothing.
  System::Call 'advapi32::SetNamedSecurityInfoW(w "${PATH}", i 1, i 0x80000004, p 0, p 0, p R1, p 0) i .R6'
  ${If} $R6 != 0
    !insertmacro Refuse "Cannot protect ${PATH} (error $R6)."
  ${EndIf}
!macroend

Function protectData
  !insertmacro ProtectDirectory "$Data" 0x1200a9 ; Read.
  ; Other users cannot add files any more, so these checks stay true.
  ${If} ${FileExists} "$Data\dynakv.conf"
    !insertmacro RequireTrustedOwner "$Data\dynakv.conf"
  ${EndIf}
  ${If} ${FileExists} "$Data\cluster.secret"
    !insertmacro RequireTrustedOwner "$Data\cluster.secret"
  ${EndIf}
  !insertmacro ProtectDirectory "$Data\data" 0x1301bf ; Read, write and delete.
  !insertmacro ProtectDirectory "$Data\log" 0x1301bf
FunctionEnd

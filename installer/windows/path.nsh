; Adds $INSTDIR to the PATH of the machine, or removes it. NSIS would cut a long PATH after 1024
; characters, so these functions call Windows directly.
!define ENVIRONMENT "SYSTEM\CurrentControlSet\Control\Session Manager\Environment"
!define HKLM_HANDLE -2147483646 ; HKEY_LOCAL_MACHINE
!define PATH_BYTES 131072

; ACTION is "add" or "remove".
!macro ChangePath ACTION
  System::Alloc ${PATH_BYTES}
  Pop $R0
  ; 0x10000006: a string, with its variables as they are.
  System::Call 'advapi32::RegGetValueW(p ${HKLM_HANDLE}, w "${ENVIRONMENT}", w "Path", i 0x10000006, p 0, p R0, *i ${PATH_BYTES}) i .R1'
  ${If} $R1 = 0
    ; Remove an entry of an earlier installation.
    StrLen $R1 ";$INSTDIR"
    IntOp $R1 $R1 * 2
    System::Call 'shlwapi::StrStrIW(p R0, w ";$INSTDIR") p .R2'
    ${If} $R2 != 0
      IntPtrOp $R3 $R2 + $R1
      System::Call '*$R3(&i2 .R4)'
      ${If} $R4 = 0
      ${OrIf} $R4 = 59 ; Semicolon: this is not the beginning of a longer name.
        System::Call 'kernel32::lstrlenW(p R3) i .R4'
        IntOp $R4 $R4 * 2
        IntOp $R4 $R4 + 2
        System::Call 'ntdll::RtlMoveMemory(p R2, p R3, p R4)'
      ${EndIf}
    ${EndIf}
    !if ${ACTION} == add
      System::Call 'kernel32::lstrcatW(p R0, w ";$INSTDIR")'
    !endif
    System::Call 'kernel32::lstrlenW(p R0) i .R4'
    IntOp $R4 $R4 * 2
    IntOp $R4 $R4 + 2
    System::Call 'advapi32::RegSetKeyValueW(p ${HKLM_HANDLE}, w "${ENVIRONMENT}", w "Path", i 2, p R0, i R4)'
    SendMessage ${HWND_BROADCAST} ${WM_SETTINGCHANGE} 0 "STR:Environment" /TIMEOUT=2000
  ${EndIf}
  System::Free $R0
!macroend

; The installer for one user; deploy/release gives the names in capitals. It never touches the data folder, drives or photos.
Target amd64-unicode
!include LogicLib.nsh
!include WordFunc.nsh

Name Safelight
OutFile "${INSTALLER}"
Icon "${FILES}/safelight.ico"
UninstallIcon "${FILES}/safelight.ico"
BrandingText "Safelight ${VERSION}"
InstallDir "$LOCALAPPDATA\Programs\Safelight"
RequestExecutionLevel user
ManifestDPIAware true
AutoCloseWindow true
!finalize '"${SIGN}" "%1"' = 0
!uninstfinalize '"${SIGN}" "%1"' = 0

!define RUN "Software\Microsoft\Windows\CurrentVersion\Run"
!define LISTED "Software\Microsoft\Windows\CurrentVersion\Uninstall\Safelight"

Page instfiles
UninstallText "This removes the program. Your photos, drives and Safelight's data folder with its keys stay as they are."
UninstPage uninstConfirm
UninstPage instfiles

; Puts the command that starts Safelight into $0. That for the login knows a data folder that is not the usual one.
!macro Command
  ReadRegStr $0 HKCU "${RUN}" Safelight
  ${If} $0 == ""
    StrCpy $0 '"$INSTDIR\safelightw.exe" tray'
  ${EndIf}
!macroend

; Stops Safelight and moves its program away. One that somebody still runs can be renamed, and not replaced.
!macro ClearAway
  DetailPrint "Stopping Safelight"
  !insertmacro Command
  ${WordReplace} $0 safelightw.exe safelight.exe + $0
  nsExec::Exec "$0 --quit"
  Pop $0
  Delete "$INSTDIR\*.old"
  Delete "$INSTDIR\safelight.exe"
  System::Call "kernel32::GetTickCount() i .r0"
  Rename "$INSTDIR\safelight.exe" "$INSTDIR\$0.old"
!macroend

Section
  ${If} ${FileExists} "$INSTDIR\safelight.exe"
    ; Whether it starts at login stays as it was chosen.
    !insertmacro ClearAway
  ${Else}
    WriteRegStr HKCU "${RUN}" Safelight '"$INSTDIR\safelightw.exe" tray'
  ${EndIf}
  SetOutPath "$INSTDIR"
  File "${FILES}/safelight.exe" "${FILES}/safelightw.exe" "${FILES}/safelight.ico" "${FILES}/licences.txt"
  WriteUninstaller "$INSTDIR\uninstall.exe"

  CreateShortcut "$SMPROGRAMS\Safelight.lnk" "$INSTDIR\safelightw.exe" "tray --open" "$INSTDIR\safelight.ico"
  CreateShortcut "$SMPROGRAMS\Safelight commands.lnk" "$SYSDIR\WindowsPowerShell\v1.0\powershell.exe" \
    `-NoExit -Command "$$env:Path += ';' + $$PWD; Set-Location ~"` "$INSTDIR\safelight.ico"

  WriteRegStr HKCU "${LISTED}" DisplayName Safelight
  WriteRegStr HKCU "${LISTED}" DisplayVersion "${VERSION}"
  WriteRegStr HKCU "${LISTED}" DisplayIcon "$INSTDIR\safelight.ico"
  WriteRegStr HKCU "${LISTED}" UninstallString '"$INSTDIR\uninstall.exe"'
  WriteRegDWORD HKCU "${LISTED}" NoModify 1
  WriteRegDWORD HKCU "${LISTED}" NoRepair 1

  !insertmacro Command
  ${If} ${Silent}
    Exec $0
  ${Else}
    Exec "$0 --open"
  ${EndIf}
SectionEnd

Section Uninstall
  !insertmacro ClearAway
  DeleteRegValue HKCU "${RUN}" Safelight
  DeleteRegKey HKCU "${LISTED}"
  DeleteRegKey HKCU "Software\Classes\AppUserModelId\Safelight"
  Delete "$SMPROGRAMS\Safelight.lnk"
  Delete "$SMPROGRAMS\Safelight commands.lnk"
  Delete "$INSTDIR\safelightw.exe"
  Delete "$INSTDIR\safelight.ico"
  Delete "$INSTDIR\licences.txt"
  Delete "$INSTDIR\uninstall.exe"
  RMDir "$INSTDIR"
SectionEnd

//! The icon and its menu, by the `tray-icon` crate, and the loop that hands them their events.

use std::io;
use std::time::Duration;

use tray_icon::menu::{Menu, MenuEvent, MenuItem, PredefinedMenuItem};
use tray_icon::{Icon, MouseButton, MouseButtonState, TrayIconBuilder, TrayIconEvent};

use super::{Choice, Mark, picture};

/// Longest wait for an event.
const STEP: Duration = Duration::from_millis(250);

pub fn show(mut step: impl FnMut(Option<Choice>) -> Option<(Mark, &'static str)>) -> io::Result<()> {
    let wait_for_events = event_loop()?;
    let [verdict, open, quit] =
        [("Safelight", false), ("Open Safelight", true), ("Quit, and stop backing up", true)]
            .map(|(text, is_enabled)| MenuItem::new(text, is_enabled, None));
    let pauses = [
        ("Pause for an hour", "1h"),
        ("Pause for a day", "1d"),
        ("Pause until I resume", "on"),
        ("Resume", "off"),
    ]
    .map(|(text, time)| (MenuItem::new(text, true, None), time));
    let [(hour, _), (day, _), (endless, _), (resume, _)] = &pauses;
    let line = PredefinedMenuItem::separator;
    let menu =
        Menu::with_items(&[&verdict, &line(), &open, &line(), hour, day, endless, resume, &line(), &quit])
            .map_err(io::Error::other)?;
    // A click opens the menu on a Mac, and the dashboard on Windows.
    let builder = TrayIconBuilder::new().with_menu(Box::new(menu)).with_menu_on_left_click(!cfg!(windows));
    let tray = builder.with_icon(icon(Mark::Unknown)?).build().map_err(io::Error::other)?;
    let (mut shown, mut choice) = (None, None);
    while let Some((mark, text)) = step(choice) {
        if shown != Some((mark, text)) {
            verdict.set_text(text);
            // While Explorer restarts this fails, and is tried again.
            let set = tray
                .set_icon(Some(icon(mark)?))
                .and_then(|()| tray.set_tooltip(Some(format!("Safelight: {text}"))));
            shown = set.ok().map(|()| (mark, text));
        }
        let is_reopened = wait_for_events();
        let is_click = |event: &TrayIconEvent| {
            matches!(
                event,
                TrayIconEvent::Click { button: MouseButton::Left, button_state: MouseButtonState::Up, .. }
            )
        };
        let is_clicked = TrayIconEvent::receiver().try_iter().filter(is_click).count() > 0 && cfg!(windows);
        choice = match MenuEvent::receiver().try_recv() {
            Ok(event) if event.id == quit.id() => Some(Choice::Quit),
            Ok(event) => Some(
                pauses
                    .iter()
                    .find(|(item, _)| event.id == item.id())
                    .map_or(Choice::Open, |(_, time)| Choice::Pause(time)),
            ),
            Err(_) => (is_clicked || is_reopened).then_some(Choice::Open),
        };
    }
    Ok(())
}

fn icon(mark: Mark) -> io::Result<Icon> {
    Icon::from_rgba(picture::of(mark), picture::SIZE, picture::SIZE).map_err(io::Error::other)
}

/// Returns a function that handles events for a moment, and says whether somebody has opened the running app again.
#[cfg(windows)]
#[expect(unsafe_code, reason = "calls the Windows API")]
fn event_loop() -> io::Result<impl Fn() -> bool> {
    use std::ptr::{null, null_mut};

    use windows_sys::Win32::UI::WindowsAndMessaging::{
        DispatchMessageW, MSG, MsgWaitForMultipleObjects, PM_REMOVE, PeekMessageW, QS_ALLINPUT,
        TranslateMessage,
    };
    crate::terminal::leave();
    // SAFETY: it waits for no handle, and hands on only the messages that it has just taken.
    Ok(|| unsafe {
        let mut message = MSG::default();
        MsgWaitForMultipleObjects(0, null(), 0, STEP.as_millis() as u32, QS_ALLINPUT);
        while PeekMessageW(&mut message, null_mut(), 0, 0, PM_REMOVE) != 0 {
            TranslateMessage(&message);
            DispatchMessageW(&message);
        }
        false
    })
}

#[cfg(target_os = "macos")]
#[expect(unsafe_code, reason = "reads a constant of Foundation")]
fn event_loop() -> io::Result<impl Fn() -> bool> {
    use objc2::MainThreadMarker;
    use objc2::rc::autoreleasepool;
    use objc2_app_kit::{NSApplication, NSApplicationActivationPolicy, NSEventMask};
    use objc2_foundation::{NSDate, NSDefaultRunLoopMode};

    let main = MainThreadMarker::new().ok_or_else(|| io::Error::other("this is not the main thread"))?;
    let app = NSApplication::sharedApplication(main);
    // No icon in the Dock.
    app.setActivationPolicy(NSApplicationActivationPolicy::Accessory);
    let delegate = super::reopen::Delegate::of(&app);
    app.finishLaunching();
    // SAFETY: Foundation has set it before `main`, and never changes it.
    let mode = unsafe { NSDefaultRunLoopMode };
    Ok(move || {
        autoreleasepool(|_| {
            let until = NSDate::dateWithTimeIntervalSinceNow(STEP.as_secs_f64());
            if let Some(event) =
                app.nextEventMatchingMask_untilDate_inMode_dequeue(NSEventMask::Any, Some(&until), mode, true)
            {
                app.sendEvent(&event);
            }
        });
        delegate.take_reopened()
    })
}

//! Hears that somebody has opened the running app on a Mac. Its icon may be hidden behind the notch.
#![expect(unsafe_code, reason = "defines an Objective-C class")]

use std::cell::Cell;

use objc2::rc::Retained;
use objc2::runtime::{NSObject, NSObjectProtocol, ProtocolObject};
use objc2::{DefinedClass, MainThreadOnly, define_class, msg_send};
use objc2_app_kit::{NSApplication, NSApplicationDelegate};

define_class!(
    // SAFETY: NSObject asks nothing of its subclasses, and this one has no `Drop`.
    #[unsafe(super(NSObject))]
    #[thread_kind = MainThreadOnly]
    #[ivars = Cell<bool>]
    pub struct Delegate;

    // SAFETY: NSObject conforms to it.
    unsafe impl NSObjectProtocol for Delegate {}

    // SAFETY: all its methods are optional, and this one has the declared signature.
    unsafe impl NSApplicationDelegate for Delegate {
        #[unsafe(method(applicationShouldHandleReopen:hasVisibleWindows:))]
        fn reopen(&self, _app: &NSApplication, _has_windows: bool) -> bool {
            self.ivars().set(true);
            false
        }
    }
);

impl Delegate {
    /// The app does not keep it alive.
    pub fn of(app: &NSApplication) -> Retained<Self> {
        // SAFETY: this is the signature of NSObject's `init`.
        let this: Retained<Self> =
            unsafe { msg_send![super(Self::alloc(app.mtm()).set_ivars(Cell::new(false))), init] };
        app.setDelegate(Some(ProtocolObject::from_ref(&*this)));
        this
    }

    pub fn take_reopened(&self) -> bool {
        self.ivars().take()
    }
}

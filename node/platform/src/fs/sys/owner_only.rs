//! Windows: files and folders that only this user and the system can open, from the moment they exist.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::fs::File;
use std::os::windows::io::AsRawHandle;
use std::path::Path;
use std::{io, ptr};

use windows_sys::Win32::Foundation::{GENERIC_READ, GENERIC_WRITE, LocalFree};
use windows_sys::Win32::Security::Authorization::{
    ConvertSidToStringSidW, ConvertStringSecurityDescriptorToSecurityDescriptorW, SDDL_REVISION_1,
};
use windows_sys::Win32::Security::{
    DACL_SECURITY_INFORMATION, GetTokenInformation, PROTECTED_DACL_SECURITY_INFORMATION,
    PSECURITY_DESCRIPTOR, SECURITY_ATTRIBUTES, SetFileSecurityW, TOKEN_QUERY, TOKEN_USER, TokenUser,
};
use windows_sys::Win32::Storage::FileSystem::{
    CREATE_NEW, CreateDirectoryW, CreateFileW, FILE_ATTRIBUTE_NORMAL, FILE_SHARE_DELETE, FILE_SHARE_READ,
    FILE_SHARE_WRITE, OPEN_ALWAYS,
};

use crate::win32::{check, long_path, own, process_token, wide};

pub fn open_file(path: &Path, must_be_new: bool) -> io::Result<File> {
    let (path, descriptor) = (long_path(path)?, Descriptor::new()?);
    let (rights, shared) =
        (GENERIC_READ | GENERIC_WRITE, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE);
    let (attributes, how) = (descriptor.attributes(), if must_be_new { CREATE_NEW } else { OPEN_ALWAYS });
    // SAFETY: the path ends with a NUL, the descriptor outlives the call, and the handle is ours alone.
    let handle = unsafe {
        own(CreateFileW(
            path.as_ptr(),
            rights,
            shared,
            &attributes,
            how,
            FILE_ATTRIBUTE_NORMAL,
            ptr::null_mut(),
        ))
    };
    handle.map(File::from)
}

pub fn create_folder(path: &Path) -> io::Result<()> {
    let (path, descriptor) = (long_path(path)?, Descriptor::new()?);
    // SAFETY: the path ends with a NUL, and the descriptor outlives the call.
    check(unsafe { CreateDirectoryW(path.as_ptr(), &descriptor.attributes()) })
}

pub fn close_folder(path: &Path) -> io::Result<()> {
    let (path, descriptor) = (long_path(path)?, Descriptor::new()?);
    let parts = DACL_SECURITY_INFORMATION | PROTECTED_DACL_SECURITY_INFORMATION;
    // SAFETY: the path ends with a NUL, and the descriptor outlives the call.
    check(unsafe { SetFileSecurityW(path.as_ptr(), parts, descriptor.0) })
}

struct Descriptor(PSECURITY_DESCRIPTOR);

impl Descriptor {
    /// Inherits nothing, gives all rights to the user and the system, and hands that down.
    fn new() -> io::Result<Self> {
        let text = wide(format!("D:P(A;OICI;FA;;;{})(A;OICI;FA;;;SY)", user_sid()?));
        let mut made = ptr::null_mut();
        // SAFETY: the text ends with a NUL. What is made is freed on drop.
        check(unsafe {
            ConvertStringSecurityDescriptorToSecurityDescriptorW(
                text.as_ptr(),
                SDDL_REVISION_1,
                &mut made,
                ptr::null_mut(),
            )
        })?;
        Ok(Self(made))
    }

    fn attributes(&self) -> SECURITY_ATTRIBUTES {
        let length = size_of::<SECURITY_ATTRIBUTES>() as u32;
        SECURITY_ATTRIBUTES { nLength: length, lpSecurityDescriptor: self.0, bInheritHandle: 0 }
    }
}

impl Drop for Descriptor {
    fn drop(&mut self) {
        // SAFETY: the system allocated it for us.
        unsafe { LocalFree(self.0) };
    }
}

/// This user's id, as in `S-1-5-21-…`.
fn user_sid() -> io::Result<String> {
    let token = process_token(TOKEN_QUERY)?;
    // Aligned for pointers, with room for the longest id.
    let (mut buffer, mut used, mut text) = ([0_u64; 16], 0, ptr::null_mut());
    let size = size_of_val(&buffer) as u32;
    // SAFETY: the buffer has the size that is told, and then holds a `TOKEN_USER`. The text is read up to its NUL, and freed.
    unsafe {
        check(GetTokenInformation(
            token.as_raw_handle(),
            TokenUser,
            buffer.as_mut_ptr().cast(),
            size,
            &mut used,
        ))?;
        check(ConvertSidToStringSidW((*buffer.as_ptr().cast::<TOKEN_USER>()).User.Sid, &mut text))?;
        let units: Vec<u16> = (0..).map(|at| *text.add(at)).take_while(|unit| *unit != 0).collect();
        LocalFree(text.cast());
        Ok(String::from_utf16_lossy(&units))
    }
}

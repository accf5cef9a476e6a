//! The certificates that a node makes itself: an authority to install on phones, and what it signs.
//!
//! The authority says of itself that it vouches only for web servers, under names and addresses that mean nothing on the
//! internet. So whoever steals its key cannot pose as a bank to a phone that has it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, CustomExtension, DnType, ExtendedKeyUsagePurpose,
    GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose, NameConstraints, date_time_ymd,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use safelight_common::wall_millis;
use safelight_proto::id::NodeId;

use super::certificate::Pem;
use super::error::Reason;

const DAY: Duration = Duration::from_secs(24 * 3600);
/// Apple's devices refuse a server's certificate that lasts much longer.
const LEAF_DAYS: u32 = 365;

const DOMAINS: [&str; 4] = ["local", "localhost", "home.arpa", "internal"];
const NETWORKS: [(IpAddr, u8); 7] = [
    (IpAddr::V4(Ipv4Addr::new(10, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(100, 64, 0, 0)), 10),
    (IpAddr::V4(Ipv4Addr::new(127, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(172, 16, 0, 0)), 12),
    (IpAddr::V4(Ipv4Addr::new(192, 168, 0, 0)), 16),
    (IpAddr::V6(Ipv6Addr::LOCALHOST), 128),
    (IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 7),
];

/// Whether the authority may vouch for a name or an IP address. One other in a certificate would spoil all of it.
pub fn is_private(host: &str) -> bool {
    let Ok(ip) = host.parse::<IpAddr>() else {
        return DOMAINS.iter().any(|domain| host == *domain || host.ends_with(&format!(".{domain}")));
    };
    NETWORKS.iter().any(|(network, bits)| match (ip, *network) {
        (IpAddr::V4(ip), IpAddr::V4(network)) => (ip.to_bits() ^ network.to_bits()) >> (32 - bits) == 0,
        (IpAddr::V6(ip), IpAddr::V6(network)) => (ip.to_bits() ^ network.to_bits()) >> (128 - bits) == 0,
        _ => false,
    })
}

/// A new authority.
pub fn found(node: NodeId) -> Result<Pem, Reason> {
    sign(&authority(node), None)
}

/// A server's certificate from the node's authority.
pub fn issue(node: NodeId, authority_pem: &str, hosts: &[String]) -> Result<Pem, Reason> {
    let key = KeyPair::try_from(&PrivateKeyDer::from_pem_slice(authority_pem.as_bytes())?)?;
    let mut params = server(hosts)?;
    params.use_authority_key_identifier_extension = true;
    sign(&params, Some(Issuer::new(authority(node), key)))
}

/// A server's certificate that nobody vouches for: browsers warn, and let people go on.
pub fn self_signed(hosts: &[String]) -> Result<Pem, Reason> {
    sign(&server(hosts)?, None)
}

/// What proves to a public authority that whoever ordered a certificate answers under the name.
pub fn proof(name: &str, digest: &[u8]) -> Result<Pem, Reason> {
    let mut params = server(&[name.to_owned()])?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
    sign(&params, None)
}

/// Its name must never change: phones find the authority by it.
fn authority(node: NodeId) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, format!("Safelight {:.8}", node.to_string()));
    // It is made once, perhaps by a computer whose clock is not set yet.
    (params.not_before, params.not_after) = (date_time_ymd(2025, 1, 1), date_time_ymd(2065, 1, 1));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let domains = DOMAINS.map(|domain| GeneralSubtree::DnsName(domain.into()));
    let networks =
        NETWORKS.map(|(ip, bits)| GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(ip, bits)));
    let permitted_subtrees = domains.into_iter().chain(networks).collect();
    params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    params
}

fn server(hosts: &[String]) -> Result<CertificateParams, Reason> {
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name.push(DnType::CommonName, "Safelight pages");
    // A phone's clock may be behind.
    params.not_before = date_time_ymd(1970, 1, 1) + Duration::from_secs(wall_millis() / 1000) - DAY;
    params.not_after = params.not_before + DAY * LEAF_DAYS;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    Ok(params)
}

fn sign(params: &CertificateParams, issuer: Option<Issuer<'_, KeyPair>>) -> Result<Pem, Reason> {
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let certificate = match issuer {
        Some(issuer) => params.signed_by(&key, &issuer),
        None => params.self_signed(&key),
    }?;
    Ok(Pem::new(certificate.pem() + &key.serialize_pem()))
}

#[cfg(test)]
mod tests {
    use rustls::client::verify_server_cert_signed_by_trust_anchor as verify;
    use rustls::pki_types::UnixTime;

    use super::super::certificate::Certificate;
    use super::*;

    #[test]
    fn a_stolen_key_is_no_good_for_other_sites() {
        let node = NodeId([7; 32]);
        let pem = found(node).expect("made");
        let mut roots = rustls::RootCertStore::empty();
        roots.add(Certificate::parse(&pem).expect("parsed").der).expect("a root");
        let algorithms = rustls::crypto::ring::default_provider().signature_verification_algorithms.all;
        let private = ["studio.local", "192.168.1.9", "172.31.0.1", "fd00::1", "::1"];
        for host in private.iter().chain(&["bank.example", "notlocal", "172.32.0.1", "2001:db8::1"]) {
            let leaf =
                Certificate::parse(&issue(node, &pem, &[host.to_string()]).expect("made")).expect("parsed");
            assert!(leaf.covers(host) && !leaf.is_due());
            let checked =
                verify(&(&leaf.der).try_into().expect("parsed"), &roots, &[], UnixTime::now(), algorithms);
            assert_eq!([checked.is_ok(), is_private(host)], [private.contains(host); 2], "{host}");
        }
    }
}

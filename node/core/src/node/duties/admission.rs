//! Letting newcomers in: by an invite's secret, or by the authority's own word for the very peer that asks.
//!
//! A studio that comes by invite gets the reading key. So it comes in by its owner's word alone: the invite names the very
//! node, or both sides compare a short code. Then the newcomer asks again and again, and says what its own people found;
//! the owner here says so by an event.

use std::collections::BTreeMap;

use safelight_proto::id::{Hash, LibraryId, NodeId};
use safelight_proto::invite::ShortCode;
use safelight_proto::message::{Comparison, JoinReply, JoinRequest, Proof};
use safelight_proto::record::{Admit, Body, Delegate, NodeInfo, Record};
use safelight_proto::vocabulary::Role;

use crate::event::{Effect, Ending, InviteState, Newcomer, Token};
use crate::members::Permission;
use crate::node::state::{Context, State};
use crate::time::Now;

const NEWCOMER_REMOVED: &str = "this computer was removed from the library, for good. Set it up again with a new \
 data folder and a new invite. The photos on its drives can still be read with the recovery phrase: safelight \
 salvage";

const HOST_REMOVED: &str = "the computer at that address was removed from the library, so try another one. The \
 photos on its drives can still be read with the recovery phrase: safelight salvage";

const UNKNOWN: &str = "this invite is not known here. Ask for a new one";

/// The invites that this node gave out, by the BLAKE3 hash of their secrets.
#[derive(Debug, Default)]
pub(crate) struct Invites {
    invites: BTreeMap<Hash, InviteState>,
}

impl Invites {
    pub(crate) fn new(invites: BTreeMap<Hash, InviteState>) -> Self {
        Self { invites }
    }

    pub(crate) fn has_invites(&self) -> bool {
        !self.invites.is_empty()
    }

    pub(crate) fn get(&self, invite: &Hash) -> Option<&InviteState> {
        self.invites.get(invite)
    }

    pub(crate) fn add(&mut self, cx: &mut Context<Self>, hash: Hash, invite: InviteState) {
        cx.save_invite(hash, &invite);
        self.invites.insert(hash, invite);
    }

    pub(crate) fn join(&mut self, cx: &mut Context<Self>, from: NodeId, request: JoinRequest, token: Token) {
        let claims_to_belong = matches!(request.proof, Proof::Admit(_));
        if request.library == cx.library() && (claims_to_belong || !cx.belongs()) {
            hear_of_members(cx, &request.records);
        }
        let reply = match &request.proof {
            // Who has a short invite does not know the library yet.
            Proof::Invite(secret) if request.library == LibraryId([0; 32]) => {
                match self.get(&Hash::of(secret)) {
                    Some(_) => Ok(JoinReply::Library(cx.library())),
                    None => Err(UNKNOWN.to_owned()),
                }
            }
            _ if request.library != cx.library() => {
                Err("this computer belongs to another library".to_owned())
            }
            // Whoever has the phrase can undo what a thief at a studio did to this node, and is shown what that was.
            Proof::Admit(record) if !cx.belongs() && is_of_the_authority(cx, record) => {
                Ok(JoinReply::Welcome { records: removal_proof(cx), reading_key: None })
            }
            _ if !cx.belongs() => Err(HOST_REMOVED.to_owned()),
            Proof::Invite(_) if cx.manifest().members().is_removed(&from) => Err(NEWCOMER_REMOVED.to_owned()),
            // One that took itself for a member, and is shown why it is none.
            Proof::Admit(_) if cx.manifest().members().is_removed(&from) => {
                Ok(JoinReply::Welcome { records: cx.manifest().members().ending(&from), reading_key: None })
            }
            Proof::Admit(record) => admit_by_record(cx, from, &request.name, record),
            Proof::Invite(secret) => self.redeem(cx, from, secret, &request),
        };
        cx.emit(Effect::Welcome(token, reply.unwrap_or_else(JoinReply::Refused)));
    }

    /// Lets in the bearer of a secret; the same newcomer may come again with it, nobody else.
    fn redeem(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        secret: &[u8; 16],
        request: &JoinRequest,
    ) -> Result<JoinReply, String> {
        let hash = Hash::of(secret);
        let invite = self.invites.get(&hash).ok_or(UNKNOWN)?;
        let (role, is_new) = (invite.role, invite.used_by.is_none());
        if invite.used_by.is_some_and(|user| user != from) {
            return Err("this invite was used already. Ask for a new one".into());
        }
        if let Some(ending) = invite.ending(cx.now().wall) {
            return Err(ending_message(ending).into());
        }
        if is_new && role == Role::Studio {
            self.greet(cx, from, hash, secret, request)?;
        }
        let word = self.invites.get(&hash).and_then(|invite| invite.word(&from));
        let word = word.filter(|_| request.comparison == Comparison::Equal);
        if role == Role::Studio && word.is_none() {
            return self.compare(cx, &hash);
        }
        if is_new {
            let invite = self.invites.get_mut(&hash).ok_or(UNKNOWN)?;
            invite.used_by = Some(from);
            cx.save_invite(hash, invite);
            let admit = Body::Admit(Admit { node: from, role, site: request.site.clone() });
            match invite.authority.take().zip(word.as_ref()) {
                Some((authority, word)) => {
                    let bodies = vec![admit, Body::Delegate(Delegate { node: from })];
                    cx.publish_as(&authority.open(word), bodies);
                }
                None => cx.publish(vec![admit]),
            }
        }
        let reading_key = word.and(cx.reading_key().copied());
        Ok(JoinReply::Welcome { records: cx.manifest().members().proofs([&cx.id(), &from]), reading_key })
    }

    /// Sends a newcomer back to its people with the short code.
    fn compare(&self, state: &State, invite: &Hash) -> Result<JoinReply, String> {
        let me = state.manifest().members().get(&state.id());
        let me = me.ok_or("this computer does not belong to the library yet")?;
        let invite = self.invites.get(invite).ok_or(UNKNOWN)?;
        let attended = invite.watched && invite.used_by.is_none();
        Ok(JoinReply::Confirm { attended, site: me.site.clone() })
    }

    /// Takes down who comes with a studio's invite. It takes one for good; who comes after that one is refused.
    fn greet(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        hash: Hash,
        secret: &[u8; 16],
        request: &JoinRequest,
    ) -> Result<(), String> {
        let code = ShortCode::of(&cx.library(), secret, &cx.id(), &from);
        let invite = self.invites.get_mut(&hash).ok_or(UNKNOWN)?;
        let JoinRequest { name, site, .. } = request;
        let expected = invite.expected;
        let first = invite.newcomer.as_ref().map(|newcomer| newcomer.node);
        if expected.or(first).is_some_and(|node| node != from) {
            let (told, reason) = refusal(request, from, expected);
            if invite.rival.is_none() {
                invite.rival = Some((name.clone(), site.clone()));
                cx.emit(Effect::Tell(told));
            }
            return Err(reason.into());
        }
        let newcomer = invite.newcomer.get_or_insert_with(|| {
            cx.emit(Effect::Tell(match expected {
                Some(_) => format!("{name} at {site}, which an invite names, comes as a studio; its short code is {code}"),
                None => format!(
                    "{name} at {site} asks to become a studio of this library; its screen shows the short code {code}. \
                     `safelight invite-answer` lets it in, or refuses it"
                ),
            }));
            Newcomer { node: from, name: name.clone(), site: site.clone(), code, confirmed: false }
        });
        if expected.is_none() && (&newcomer.name, &newcomer.site) != (name, site) {
            return Err(format!(
                "this computer already asked to join as {} at {}. Use the same name and site, or ask for a new invite",
                newcomer.name, newcomer.site
            ));
        }
        if request.comparison == Comparison::Different {
            cx.emit(Effect::Tell(format!(
                "{name} at {site} did not confirm the short code {code}; it was not let in"
            )));
            self.end(hash, Ending::Declined);
            return Err(ending_message(Ending::Declined).into());
        }
        Ok(())
    }

    pub(crate) fn newcomers(&self, now: u64) -> impl Iterator<Item = (&Hash, &Newcomer)> {
        self.invites.iter().filter_map(move |(hash, invite)| Some((hash, invite.waiting(now)?)))
    }

    /// The one newcomer that shows `code` may come in. Else the invites of all that wait end, so that who guesses has one
    /// guess. Where two show the same one, one may be a thief who tried on keys until the code fitted.
    pub(crate) fn read_out(&mut self, code: ShortCode, now: Now) {
        let waiting = self.newcomers(now.wall).map(|(invite, it)| (*invite, it.node, it.code == code));
        let waiting: Vec<(Hash, NodeId, bool)> = waiting.collect();
        let mut fitting = waiting.iter().filter(|(.., fits)| *fits);
        match (fitting.next(), fitting.next()) {
            (Some((invite, newcomer, _)), None) => self.confirm(*invite, *newcomer),
            _ => waiting.iter().for_each(|(invite, ..)| self.end(*invite, Ending::Refused)),
        }
    }

    pub(crate) fn confirm(&mut self, invite: Hash, newcomer: NodeId) {
        let found = self.invites.get_mut(&invite).filter(|invite| invite.ended.is_none());
        let found = found.and_then(|invite| invite.newcomer.as_mut());
        if let Some(found) = found.filter(|found| found.node == newcomer) {
            found.confirmed = true;
        }
    }

    /// Ends a studio's invite, and forgets the authority with it. One that was used stays used.
    pub(crate) fn end(&mut self, invite: Hash, ending: Ending) {
        let found = self.invites.get_mut(&invite);
        if let Some(found) = found.filter(|found| found.used_by.is_none() && found.ended.is_none()) {
            found.ended = Some(ending);
            found.authority = None;
        }
    }
}

/// Messages for the owner and the newcomer, where a studio's invite is another node's.
fn refusal(request: &JoinRequest, from: NodeId, expected: Option<NodeId>) -> (String, &'static str) {
    let JoinRequest { name, site, .. } = request;
    match expected {
        Some(expected) => (
            format!("{name} at {site} came with the invite for {expected}, and was refused: it is {from}"),
            "this invite is for another computer; `safelight joining-id` here prints the id that it has to name",
        ),
        None => (
            format!(
                "{name} at {site} came with a studio's invite that another node had come with before, and was \
                 refused: somebody else has the code"
            ),
            "another computer used this invite before, and the inviting computer was notified. Ask for a new \
             invite, and find out who else has the code",
        ),
    }
}

fn ending_message(ending: Ending) -> &'static str {
    match ending {
        Ending::Expired => "this invite has expired. Ask for a new one",
        Ending::Refused => "this invite was refused there. Ask for a new one",
        Ending::Withdrawn => "this invite is no longer active. Ask for a new one",
        Ending::Restarted => "this invite ended when the computer that gave it restarted. Ask for a new one",
        Ending::Declined => "this invite ended when its short code was not confirmed here. Ask for a new one",
    }
}

/// Lets in who shows its admission by somebody who may admit it: the authority, as a recovering node does, or a studio
/// that was lost before it could tell of its newcomer. What is known of that one's photos may be known there alone.
fn admit_by_record(
    cx: &mut Context<Invites>,
    from: NodeId,
    name: &str,
    bytes: &[u8],
) -> Result<JoinReply, String> {
    let record = Record::parse(cx.library(), bytes).map_err(|error| error.to_string())?;
    let admits = matches!(&record.body, Body::Admit(admit) if admit.node == from);
    let permission = cx.manifest().members().may(&record.id, &record.author, &record.body);
    if admits && permission == Permission::Void {
        report_cut_off(cx, [(from, name.to_owned())].into());
    }
    if !admits || permission != Permission::Yes {
        return Err("the admission is for another computer, or by one that may not let it in".into());
    }
    cx.emit(Effect::Publish(record.bytes.to_vec()));
    cx.receive(record);
    let records = cx.manifest().members().proofs([&cx.id(), &from]);
    Ok(JoinReply::Welcome { records, reading_key: None })
}

/// Tells all members of the cut-off vaults known here, if that is news. Such a vault cannot reach a studio behind a router.
pub(crate) fn report_cut_off(cx: &mut Context<Invites>, callers: BTreeMap<NodeId, String>) {
    let cut_off = cx.manifest().cut_off_report(&cx.id(), &callers);
    if cx.manifest().node(&cx.id()).is_some_and(|published| published.cut_off != cut_off)
        && let Some(own) = cx.announced().cloned()
    {
        cx.publish(vec![Body::from(NodeInfo { cut_off, ..own })]);
    }
}

fn is_of_the_authority(state: &State, record: &[u8]) -> bool {
    let record = Record::parse(state.library(), record);
    record.is_ok_and(|record| state.manifest().members().is_authority(&record.author))
}

/// How this node came into the library, and by whose word it belongs no more.
fn removal_proof(state: &State) -> Vec<Vec<u8>> {
    let members = state.manifest().members();
    let mut records = members.proofs([&state.id()]);
    records.extend(members.ending(&state.id()));
    records.extend(state.manifest().former_admission(&state.id()).map(|bytes| bytes.to_vec()));
    records
}

/// Merges the membership records of a join request whose authors are entitled to them. This node may have missed the admission
/// of the studio that admitted the peer, or its own readmission.
fn hear_of_members(cx: &mut Context<Invites>, records: &[Vec<u8>]) {
    let parse = |bytes: &Vec<u8>| Record::parse(cx.library(), bytes).ok();
    let mut told: Vec<Record> = records.iter().filter_map(parse).collect();
    told.retain(|record| record.body.is_membership());
    // Each may give leave for another.
    loop {
        let members = cx.manifest().members();
        let may = |record: &Record| members.may(&record.id, &record.author, &record.body) == Permission::Yes;
        let (said, rest): (Vec<Record>, Vec<Record>) = told.into_iter().partition(may);
        if said.is_empty() {
            return;
        }
        for record in said {
            cx.receive(record);
        }
        told = rest;
    }
}

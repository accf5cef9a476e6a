//! Rules on the wire, and the grace times, which travel as the rule of a shoot that does not exist.

use super::{Body, Grace, RecordError, RuleInfo};
use crate::id::ShootId;
use crate::schema;
use crate::vocabulary::Rule;

pub(super) fn to_schema(info: &RuleInfo) -> schema::Rule {
    schema::Rule {
        shoot: info.shoot.map(|shoot| shoot.0.to_vec()).unwrap_or_default(),
        copies: info.rule.copies.into(),
        media: info.rule.media.into(),
        offsite: info.rule.offsite.into(),
        full: info.rule.full,
        originals: info.rule.originals,
        spend: info.rule.spend.unwrap_or(0),
        ..schema::Rule::default()
    }
}

pub(super) fn grace_to_schema(grace: &Grace) -> schema::Rule {
    schema::Rule {
        shoot: Grace::SHOOT.0.to_vec(),
        // The least that any version takes for a rule.
        copies: 1,
        media: 1,
        grace_node: grace.node,
        grace_site: grace.site,
        ..schema::Rule::default()
    }
}

pub(super) fn from_schema(b: schema::Rule) -> Result<Body, RecordError> {
    if b.shoot == Grace::SHOOT.0 {
        return Ok(Body::Grace(Grace { node: b.grace_node, site: b.grace_site }));
    }
    let number = |n: u32| u8::try_from(n).ok().filter(|n| *n <= Rule::MAX).ok_or(RecordError::Bounds("rule"));
    let shoot = if b.shoot.is_empty() { None } else { Some(ShootId::from_slice(&b.shoot)?) };
    let rule = Rule {
        copies: number(b.copies)?,
        media: number(b.media)?,
        offsite: number(b.offsite)?,
        full: b.full,
        originals: b.originals,
        spend: (b.spend > 0).then_some(b.spend),
    };
    if rule.copies == 0 || rule.media == 0 {
        return Err(RecordError::Bounds("rule"));
    }
    Ok(Body::Rule(RuleInfo { shoot, rule }))
}

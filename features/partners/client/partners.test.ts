import assert from 'node:assert/strict'
import { test } from 'node:test'
import { otherServerHint } from '../../../client/checks/zone-path.ts'
import type { DomainSession } from '../../../client/domains/domain-session.ts'
import type { Edit } from '../../../client/domains/remote-zone.ts'
import type { EdgeReport } from '../../../client/edges/status.ts'
import { partnerFindings } from '../../../client/partners/partner-notes.ts'
import { withdrawalWarnings } from '../../../client/publish/leave-partners.ts'
import { parseInvitation } from '../../../registry-contract/built-in/invitation.ts'
import { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { Draft } from '../../../resolver/changes/draft.ts'
import { impliedRecords } from '../../../resolver/changes/implied-records.ts'
import { logWith } from '../../../resolver/changes/testing-changes.ts'
import type { Partner } from '../../../services/partners/api.ts'
import {
  changeNotices,
  newerCopyLines,
  partnerToRemove,
  partnerTrust,
  quotaChangeLines,
  rulesNotice,
} from './partner-terms.ts'
import { beginLog } from './partner-zones.ts'
import { type AddPartnerRequest, addPartner } from './partners.ts'

/** Returns the draft that `beginLog` would sign. */
async function draftFor(log: ChangeLog): Promise<Draft> {
  const draft = new Draft(log)
  const session = {
    domain: log.id.domain,
    network: { edges: [] },
    zone: { log, change: (_author: unknown, _note: string, edit: Edit) => edit(draft) },
    chain: async () => ({}),
    claim: async () => ({}),
    author: async () => ({}),
  }
  await beginLog(session as unknown as DomainSession)
  return draft
}

test('a claimed domain gets only an SOA record, and a domain with records is left alone', async () => {
  const log = await logWith('mail A 198.51.100.25')
  assert.deepEqual((await draftFor(log)).writes(), [])
  const begun = await draftFor(new ChangeLog(log.id))
  assert.deepEqual(
    begun.writes().map(({ type }) => type),
    ['SOA'],
  )
  assert.deepEqual(
    impliedRecords(begun, 'shop').map(({ name }) => name),
    ['@', 'www'],
  )
})

test('a domain check names the changes at the registrar, and the problems of partners', () => {
  const problems = ['partner', 'delegation'].map(kind => ({
    kind,
    what: `The ${kind} fails`,
    hint: 'Fix it.',
  }))
  const report = { status: { problems } } as unknown as EdgeReport
  assert.deepEqual(partnerFindings([report, report], ['Remove one.'], true), {
    problems: ['Remove one.'],
    notes: ['The partner fails. Fix it.'],
  })
})

test("a partner's name server does not fail the check of a domain that has not moved yet", () => {
  assert.deepEqual(partnerFindings([], ['Add one.'], false), {
    problems: [],
    notes: ['Add one. Do that when you change the name servers.'],
  })
})

test('a newer zone is shown with its time and its first changes', () => {
  const copy = { kind: 'zone', name: 'example.com', state: 'newer', copiedAt: 90_000 } as const
  const lines = newerCopyLines(copy, Array(42).fill('+ a record'))
  assert.deepEqual(lines.slice(0, 2), [
    'The zone example.com of 1970-01-01 00:01 UTC is newer there.',
    '  + a record',
  ])
  assert.equal(lines.at(-1), '  and 2 more')
})

test('doctor considers that a name server which refuses a zone belongs to a partner', () => {
  assert.match(otherServerHint(false, ''), /^If it belongs to a partner/)
  assert.doesNotMatch(otherServerHint(true, ''), /partner/)
})

test('a site that leaves a partner causes a warning', () => {
  assert.deepEqual(withdrawalWarnings('shop', { left: [], unreached: [] }), [])
  const [left, unreached] = withdrawalWarnings('shop', { left: ['a.example'], unreached: ['b.example'] })
  assert.match(left!, /a.example does not serve shop/)
  assert.match(unreached!, /b.example could not be reached/)
})

test('only an invitation comes with the terms of trust', async () => {
  const shown: unknown[] = []
  const ask: AddPartnerRequest['ask'] = async question => {
    if (question.kind === 'consent') shown.push(question.details)
    return false
  }
  const request = { partner: 'inxtpartner1_abc', ask } as AddPartnerRequest
  await assert.rejects(addPartner(request), { code: 'input/declined' })
  assert.deepEqual(shown, [partnerTrust])
})

test('a change names the domains that a partner loses, and needs a partner', () => {
  const copies = ['a.example', 'b.example'].map(name => ({ kind: 'zone', name, state: 'current' }))
  const partners = [
    { id: 'one', name: 'cdn.example.net', role: 'owner', state: 'current', copies } as unknown as Partner,
  ]
  assert.deepEqual(changeNotices(partners, 'cdn.example.net'), [rulesNotice])
  assert.deepEqual(changeNotices(partners, 'one', ['a.example']), [
    rulesNotice,
    'The partner stops serving b.example.',
  ])
  assert.throws(() => changeNotices(partners, 'garbage'), /no such partner/)
})

test('joining a network with the invitation of a partner names the right command', () => {
  assert.throws(() => parseInvitation('inxtpartner1_abc'), { hint: /inxt partner add/ })
})

test('an ambiguous name is refused before the question, but an ended partnership does not count', () => {
  const name = 'cdn.example.net'
  const owned = { id: 'one', name, role: 'owner', state: 'current' } as Partner
  const hosted = { id: 'two', name, role: 'host', state: 'behind' } as Partner
  assert.throws(() => partnerToRemove([owned, hosted], name), /one \(your copies there\), two \(their copies/)
  assert.equal(partnerToRemove([owned, hosted], 'two'), hosted)
  const ended = { ...owned, state: 'ended' } as const
  assert.equal(partnerToRemove([ended, hosted], name), hosted)
  assert.equal(partnerToRemove([ended], name), ended)
})

test('a changed quota is shown with its previous value', () => {
  const before = { diskBytes: 2 ** 30, trafficBytes: 2 ** 31 }
  const lines = quotaChangeLines(before, { ...before, trafficBytes: 2 ** 32 })
  assert.match(lines.join('\n'), /^The traffic quota was 2\S* GiB, and is now 4\S* GiB\.$/)
})

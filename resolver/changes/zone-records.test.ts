import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { classes, types } from '../wire/codes.ts'
import { nameText, parseName } from '../wire/name.ts'
import { createZoneLookup } from '../zone/look-up-name.ts'
import { beginZone } from './begin-zone.ts'
import type { Entry } from './change.ts'
import { keyAuthor } from './change-key.ts'
import { ChangeLog } from './change-log.ts'
import { differenceLines } from './draft.ts'
import {
  impliedRecords,
  removalsBeforeTransfer,
  removeImpliedRecord,
  removeImpliedRecords,
} from './implied-records.ts'
import type { Surroundings } from './surroundings.ts'
import { adding, changeOf, edited, logWith, withChanges } from './testing-changes.ts'
import { builtOf, linesIn, surroundings } from './testing-surroundings.ts'

const implied = (log: ChangeLog): string[] => impliedRecords(log, 'shop').map(({ name }) => name)

function kindOf(log: ChangeLog, host: string, type: number, around = surroundings): string {
  const question = { name: parseName(`${host}.example.com`), type, class: classes.IN }
  return createZoneLookup([builtOf(log, around).zone])(question).kind
}

test('a removed implied record stays away through a partition, an import and a complete change', async () => {
  const first = await logWith()
  assert.deepEqual([implied(first), impliedRecords(first, undefined)], [['@', 'www'], []])
  const removal = await changeOf(first, draft => removeImpliedRecord(draft, 'www'))
  assert.deepEqual(differenceLines(removal.writes), ['- www SITE ; implied'])
  const merged = withChanges(first, await changeOf(first, adding('mail A 192.0.2.1')), removal)
  const imported = await edited(merged, draft => {
    draft.replaceAll(draft.recordSets().filter(({ type }) => type === 'SOA'))
    draft.extras.isComplete = true
  })
  for (const log of [merged, imported]) {
    assert.deepEqual(implied(log), ['@'])
    assert.equal(kindOf(log, 'www', types.A), 'nxdomain')
  }
})

test('a zone without implied records gets none when its own are removed', async () => {
  const own = await edited(await logWith('www CNAME a.example.'), removeImpliedRecords)
  assert.equal(kindOf(own, 'www', types.CNAME), 'answer')
  const bare = await edited(own, draft => draft.remove('www', 'CNAME', 'a.example.'))
  assert.equal(builtOf(bare).sites.size, 0)
})

test('a removal that a transfer has dropped is found again, but not one that was undone', async () => {
  const removed = await edited(await logWith(), draft => removeImpliedRecord(draft, 'www'))
  const soa = removed.recordSets().filter(({ type }) => type === 'SOA')
  const copied = await edited(removed, draft => runToEnd(draft.transfer(soa)))
  assert.deepEqual([implied(copied), removalsBeforeTransfer(copied)], [['@', 'www'], ['www']])
  const again = await edited(copied, draft => removeImpliedRecords(draft, removalsBeforeTransfer(copied)))
  assert.deepEqual(implied(again), ['@'])
  const undone = await edited(again, draft => {
    draft.replace({ name: 'www', type: 'NSEC', entries: [] })
    draft.extras.undoes = again.changes.at(-1)!.id
  })
  assert.deepEqual(removalsBeforeTransfer(undone), [])
})

test('a key removes an implied record only where it may set an address or a site', async () => {
  const author = keyAuthor(Buffer.alloc(32, 1))
  const remove = async (names: string[], types: string[]) => {
    const log = await edited(await logWith(), draft => {
      draft.extras.grant = { id: author.by, name: 'tool', names, types, boxes: [] }
    })
    return implied(await edited(log, draft => removeImpliedRecord(draft, 'www'), author))
  }
  assert.deepEqual(await remove(['www'], ['SITE']), ['@'])
  await assert.rejects(remove(['www'], ['TXT']), /may not change the generated records of www/)
  await assert.rejects(remove(['api'], ['*']), /may not change/)
})

test('an ALIAS has at most the TTL of its target, and only the addresses of its family', async () => {
  const alias = (data: string, family?: Entry['family']) =>
    logWith('short A 192.0.2.1').then(log =>
      edited(log, draft => draft.add('app', 'ALIAS', { ttlS: 300, data, ...(family && { family }) })),
    )
  const linesOf = (log: ChangeLog, ttlS: number) =>
    linesIn(builtOf(log, { ...surroundings, aliasTtlsS: { 'lb.example.': ttlS } }).zone).filter(line =>
      line.startsWith('app '),
    )
  assert.deepEqual(linesOf(await alias('lb.example.', 4), 20), ['app 20 A 203.0.113.1'])
  assert.deepEqual(linesOf(await alias('lb.example.', 6), 900), ['app 300 AAAA 2001:db8::1'])
  assert.deepEqual(linesOf(await alias('short.example.com.'), 1), ['app 60 A 192.0.2.1'])
  const kindsOf = (log: ChangeLog) => [types.A, types.AAAA].map(type => kindOf(log, 'app', type))
  assert.deepEqual(kindsOf(await alias('www.example.com.', 6)), ['nodata', 'site'])
  assert.deepEqual(kindsOf(await alias('unknown.example.', 4)), ['error', 'nodata'])
})

test('the SOA record names a live edge', async () => {
  const log = await logWith()
  const hosts = ['ns1', 'ns2'].map(label => ({
    name: parseName(`${label}.token.example.com`),
    addresses: ['192.0.2.53'],
  }))
  const primaryOf = (around: Partial<Surroundings>): string => {
    const [soa] = builtOf(log, { ...surroundings, hosts, ...around }).zone.soa(log.apex).data
    return soa?.kind === 'authority' ? nameText(soa.primary) : ''
  }
  assert.equal(primaryOf({ liveHosts: [hosts[1]!.name] }), 'ns2.token.example.com.')
  assert.equal(primaryOf({ liveHosts: [] }), 'ns1.token.example.com.')
})

test('the contact of a zone is a mail address, whatever the name of the zone', async () => {
  const contactOf = async (domain: string) => {
    const log = await edited(new ChangeLog({ network: 'test', domain, owner: '0xowner' }), beginZone)
    return linesIn(builtOf(log).zone)
      .find(line => line.includes(' SOA '))!
      .split(' ')[4]
  }
  assert.equal(await contactOf('0/26.2.0.192.in-addr.arpa'), 'hostmaster.2.0.192.in-addr.arpa.')
  assert.equal(await contactOf('_acme-challenge.example.org'), 'hostmaster.example.org.')
  const label = 'a'.repeat(61)
  assert.equal(
    await contactOf([label, label, label, label, 'org'].join('.')),
    `hostmaster.${`${label}.`.repeat(3)}org.`,
  )
})

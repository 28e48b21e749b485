import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { silentLog } from '../../base/io/log.ts'
import { openOnlineSigning, signWhileServing } from '../../resolver/dnssec/io/online-signing.ts'
import { readSignature } from '../../resolver/dnssec/rrsig.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Name, parseName } from '../../resolver/wire/name.ts'
import { openVersion, parseVersion } from '../../resolver/zone/io/load-zone-file.ts'
import type { ReadZone } from '../../resolver/zone/io/zone-files.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { openZoneKeys } from './key-folder.ts'
import { ringFor, roll } from './key-requests.ts'

const apex = parseName('example.com')
const text = '@ 300 SOA ns h 1 7200 3600 1209600 60\n@ 300 NS ns.example.\n'
const read = (async zone => openVersion({ ...parseVersion(text, zone), digest: '' })) satisfies ReadZone
const made = { make: true, split: false, algorithm: 'ed25519', advance: false }

describe('online signing', () => {
  let folder: string
  const session = { zone: 'example.com' }
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-online-'))
    await using open = await openZoneKeys({ ...session, keys: folder })
    await ringFor(open, { ...made, zone: 'example.com' })
  })
  after(() => rm(folder, { recursive: true }))

  const soaTags = (zone: Zone): number[] => {
    const soa = zone.node(apex, apex)!.rrset(types.SOA)
    assert(soa !== undefined && 'data' in soa)
    return soa.signatures.map(data => readSignature(data).tag)
  }
  const keysIn = (zone: Zone): number => {
    const set = zone.node(apex, apex)!.rrset(types.DNSKEY)
    return set !== undefined && 'data' in set ? set.data.length : 0
  }

  test('a zone with keys signs its answers, one without keys is unchanged', async () => {
    const files = [apex, parseName('example.org')].map((apex: Name) => ({ apex, file: 'zone' }))
    using online = await signWhileServing(folder, files, read, silentLog)
    const [one, other] = await Promise.all(files.map(file => online.read(file, undefined)))
    assert.equal(soaTags(one!.zone).length, 1)
    assert.equal(other!.zone.denial, undefined)
  })
  test('rejects a folder without keys of any zone', async () => {
    const reading = signWhileServing(
      folder,
      [{ apex: parseName('example.org'), file: 'zone' }],
      read,
      silentLog,
    )
    await assert.rejects(reading, error => isFault(error, 'config/unreadable') && /--make/.test(error.hint))
  })
  test('does not replace existing keys', async () => {
    await using open = await openZoneKeys({ ...session, keys: folder })
    await assert.rejects(ringFor(open, { ...made, zone: 'example.com' }), error =>
      isFault(error, 'input/invalid'),
    )
  })
  test('a rollover on disk takes effect and invalidates cached answers', async () => {
    const checks: (() => void)[] = []
    const after = (_ms: number, check: () => void): (() => void) => {
      checks.push(check)
      return () => {}
    }
    const clock = { now: () => 0, after }
    using signing = await openOnlineSigning(folder, apex, silentLog, clock)
    const { zone: plain } = await read({ apex, file: 'zone' })
    const zone = signing!.sign(plain)
    assert.equal(keysIn(zone), 1)
    {
      await using open = await openZoneKeys({ ...session, keys: folder })
      await roll(open, { ...session, dsSeen: false })
    }
    {
      await using open = await openZoneKeys({ ...session, keys: folder })
      await ringFor(open, { ...made, zone: 'example.com', make: false, advance: true })
    }
    checks.pop()!()
    while (checks.length === 0) await new Promise(resolve => setImmediate(resolve))
    assert.equal(keysIn(zone), 2)
  })
})

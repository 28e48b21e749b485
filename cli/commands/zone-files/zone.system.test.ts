// Runs `inxt domain zone` in a temporary folder. Time passes by changing the times in the key ring.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { openZoneKeys } from '../../../client/zone-files/key-folder.ts'
import { type RollRequest, ringFor, roll } from '../../../client/zone-files/key-requests.ts'
import {
  type SignedZone,
  type SignZoneRequest,
  signZoneFile,
} from '../../../client/zone-files/sign-zone-file.ts'
import { signingKey } from '../../../resolver/dnssec/dnskey.ts'
import { keyFileName, privateFile, publicFile } from '../../../resolver/dnssec/key-file.ts'
import { viewPresignedAddresses } from '../../../resolver/dnssec/presigned-addresses-view.ts'
import { validateZone } from '../../../resolver/dnssec/validate-zone.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { readZone } from '../../../resolver/zone/parse-zone-file.ts'

const apex = parseName('example.com')
const zoneText = `$TTL 3600
@ SOA ns1 hostmaster 10 3600 600 604800 300
  NS ns1
ns1 A 192.0.2.1
* TXT "some; thing"
`
const usual = { zone: 'example.com' }

describe('inxt domain zone', () => {
  let folder: string
  let file: string
  let signed: string
  const at = (name: string): string => join(folder, name)
  const sign = (more: Partial<SignZoneRequest> = {}): Promise<SignedZone> =>
    signZoneFile({ file, ...usual, keys: at('keys'), ...more })
  const refused = (action: Promise<unknown>, words: RegExp): Promise<void> =>
    assert.rejects(action, error => isFault(error) && words.test(error.message))
  const findings = (name: string): readonly string[] =>
    validateZone(readZone(readFileSync(name, 'latin1'), apex).records, apex, Date.now() / 1000).findings
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'inxt-zone-'))
    file = at('example.com.zone')
    signed = `${file}.signed`
    writeFileSync(file, zoneText)
  })
  after(() => rmSync(folder, { recursive: true }))

  test('signs, and again with a later serial; the result is valid', async () => {
    const first = await sign()
    assert.deepEqual([first.serial, first.ring.keys.length, first.ds.length], [10, 1, 2])
    assert.match(first.ds[0]!, /^example\.com\. IN DS \d+ 13 2 [0-9A-F]{64}$/)
    assert.match(first.parentDnskey.join(), /^example\.com\. IN DNSKEY 257 3 13 [\w+/]{86}==$/)
    assert.deepEqual((await sign()).ds, first.ds)
    assert.match(readFileSync(signed, 'utf8'), /SOA .* 11 3600/)
    assert.deepEqual(findings(signed), [])
    for (const name of readdirSync(at('keys'))) assert.equal(statSync(join(at('keys'), name)).mode & 0o077, 0)
  })

  const [verify, dsFromKey] = ['dnssec-verify', 'dnssec-dsfromkey'] as const
  const isMissing = spawnSync(dsFromKey, ['-h']).error !== undefined
  const skip = isMissing && 'dnssec-verify and dnssec-dsfromkey are not installed (apt: bind9-utils)'
  test('BIND accepts the file and computes the same DS', { skip }, async () => {
    const { ds } = await sign()
    execFileSync(verify, ['-z', '-o', 'example.com', signed], { stdio: 'pipe' })
    const theirs = execFileSync(dsFromKey, ['-f', signed, 'example.com'], { encoding: 'utf8' })
    assert(theirs.includes(ds[0]!), theirs)
  })

  test('reports all errors of a zone file and keeps the signed file', async () => {
    const before = readFileSync(signed, 'utf8')
    const bad = at('bad.zone')
    writeFileSync(bad, `${zoneText}a A 1.2.3\nb MX mail\n`)
    await refused(
      signZoneFile({ file: bad, ...usual, keys: at('keys'), out: signed }),
      /bad\.zone:6:\d+: .*\n\S+bad\.zone:7:\d+: /,
    )
    assert.equal(readFileSync(signed, 'utf8'), before)
  })

  test('rejects output signed by other keys, a clock that jumped, and invalid options', async () => {
    await refused(sign({ keys: at('others') }), /signed by key \d+, which is not in the folder/)
    assert.deepEqual(readdirSync(at('others')), [])
    const ring = join(at('keys'), 'example.com.keyring.json')
    const text = readFileSync(ring, 'utf8')
    writeFileSync(ring, text.replace(/"usedAtS": \d+/, `"usedAtS": ${Math.floor(Date.now() / 1000) + 9999}`))
    await refused(sign(), /the clock shows/)
    await sign({ trustClock: true })
    await refused(sign({ days: 1 }), /--days 1/)
    await refused(sign({ algorithm: 'rsa' }), /--algorithm rsa/)
    await refused(sign({ hosts: ['www'] }), /require --edges/)
  })

  /** Moves the times in the key ring two days back. */
  const pass = (folder: string): void => {
    const ring = join(at(folder), 'example.com.keyring.json')
    const old = JSON.parse(readFileSync(ring, 'utf8'))
    for (const key of old.keys) {
      key.sinceS -= 200_000
      if (key.dsSeenAtS !== undefined) key.dsSeenAtS -= 200_000
    }
    writeFileSync(ring, JSON.stringify(old))
  }
  test('a rollover waits at each step, and for the parent', async () => {
    const later = (): void => pass('keys')
    const rolls = async (dsSeen: boolean): Promise<string> => {
      const options: RollRequest = { zone: 'example.com', keys: at('keys'), dsSeen }
      await using zoneKeys = await openZoneKeys(options)
      return statesOf(await roll(zoneKeys, options))
    }
    const statesOf = ({ keys }: SignedZone['ring']): string => keys.map(({ state }) => state).join(' ')
    const signs = async (): Promise<string> => statesOf((await sign()).ring)
    assert.equal(await rolls(false), 'active generated')
    await refused(rolls(false), /in progress/)
    assert.equal(await signs(), 'active published')
    assert.equal(await signs(), 'active published')
    await refused(rolls(true), /no key waits/)
    later()
    assert.equal(await signs(), 'active ready')
    later()
    assert.equal(await signs(), 'active ready')
    assert.equal(await rolls(true), 'active ready')
    later()
    assert.equal(await signs(), 'retired active')
    assert.deepEqual(findings(signed), [])
    later()
    assert.equal(await signs(), 'removed active')
    assert.deepEqual(findings(signed), [])
  })

  const rolls: [from: string, to: string, split: boolean, numbers: [number, number]][] = [
    ['p256', 'ed25519', false, [13, 15]],
    ['rsasha256', 'p384', true, [8, 14]],
    ['ed448', 'rsasha512', true, [16, 10]],
  ]
  for (const [from, to, split, [before, after]] of rolls) {
    test(`a rollover from ${from} to ${to} is valid at each step`, { skip }, async () => {
      const [keys, out] = [at(`${from}-${to}`), at(`${from}.signed`)]
      const rolls = async (more: Partial<RollRequest>): Promise<void> => {
        const options = { zone: 'example.com', keys, dsSeen: false, ...more }
        await using session = await openZoneKeys(options)
        await roll(session, options)
      }
      await sign({ keys, out, algorithm: from, split })
      await refused(rolls({ algorithm: 'rsa' }), /not supported/)
      await rolls({ algorithm: to })
      const seen: string[] = []
      for (let step = 0; step < 6; step++) {
        const { ring, ds } = await sign({ keys, out })
        const states = ring.keys.filter(({ role }) => role !== 'zsk').map(({ state }) => state)
        const zskStates = ring.keys.filter(({ role }) => role === 'zsk').map(({ state }) => state)
        if (split) assert.deepEqual(zskStates, states)
        seen.push(`${states.join(' ')}, DS ${ds[0]!.split(' ')[4]}`)
        assert.deepEqual(findings(out), [])
        execFileSync(verify, ['-z', '-o', 'example.com', out], { stdio: 'pipe' })
        if (states[1] === 'ready') await rolls({ dsSeen: true })
        pass(`${from}-${to}`)
      }
      assert.deepEqual(seen, [
        `active signing, DS ${before}`,
        `active published, DS ${before}`,
        `active ready, DS ${after}`,
        `retired active, DS ${after}`,
        `removed active, DS ${after}`,
        `removed active, DS ${after}`,
      ])
    })
  }

  test('signs with the keys of another signer, and never with new keys in their place', async () => {
    const [keys, out] = [at('bind'), at('bind.signed')]
    const secret = new Uint8Array(32).fill(7)
    const key = signingKey(apex, true, 13, secret)
    const writeKey = (folder: string, own: typeof key, keyBytes: Uint8Array): void => {
      const name = join(folder, keyFileName(apex, 13, own.tag))
      writeFileSync(`${name}.key`, publicFile(own, 'a key', 3600), { mode: 0o600 })
      const times = 'Created: 20260101000000\nPublish: 20260101000000\nActivate: 20260101000000\n'
      writeFileSync(`${name}.private`, privateFile(13, keyBytes) + times, { mode: 0o600 })
    }
    mkdirSync(keys, { mode: 0o700 })
    writeKey(keys, key, secret)
    const options = { zone: 'example.com', keys, algorithm: 'p256', make: true, split: false }
    {
      await using session = await openZoneKeys(options)
      await refused(ringFor(session, { ...options, advance: false }), /already has keys/)
    }
    const { ring, ds, warnings } = await sign({ keys, out })
    assert.deepEqual(
      ring.keys.map(({ tag, role, state }) => [tag, role, state]),
      [[key.tag, 'csk', 'active']],
    )
    assert.match(ds[0]!, new RegExp(`DS ${key.tag} 13 2`))
    assert.deepEqual([findings(out), warnings], [[], []])
    // The signed file as input: its key must be there.
    const again = { ...usual, out: at('again.signed') }
    await refused(
      signZoneFile({ file: out, ...again, keys: at('none') }),
      new RegExp(`signed by key ${key.tag}, which is not`),
    )
    await signZoneFile({ file: out, ...again, keys })
    const later = new Uint8Array(32).fill(8)
    writeKey(keys, signingKey(apex, true, 13, later), later)
    assert.match((await sign({ keys, out })).warnings.join(), /not in the key ring of the folder/)
  })

  test('makes no key where a key of the zone may already be', async () => {
    const folder = at('elsewhere')
    mkdirSync(folder, { mode: 0o700 })
    const zone = join(folder, 'example.com.zone')
    copyFileSync(file, zone)
    const lone = join(folder, 'Kexample.com.+013+00001.private')
    writeFileSync(lone, privateFile(13, new Uint8Array(32).fill(9)), { mode: 0o600 })
    await refused(
      signZoneFile({ file: zone, ...usual, keys: at('none-yet') }),
      /is a key of this zone, and a new key would/,
    )
    await refused(sign({ keys: folder, out: at('x') }), /00001.private is a key that cannot be used as it is/)
    writeFileSync(join(folder, 'knot.pem'), '')
    rmSync(lone)
    await refused(sign({ keys: folder, out: at('x') }), /knot.pem is a key that cannot/)
  })

  test('two keys, Ed25519 and NSEC3; presigned addresses', async () => {
    const edges = at('edges.json')
    writeFileSync(edges, JSON.stringify([{ ipv4: '192.0.2.1', ipv6: '2001:db8::1' }, { ipv4: '192.0.2.2' }]))
    const out = at('places.signed')
    const { ring, ds } = await sign({
      keys: at('split'),
      nsec3: true,
      split: true,
      algorithm: 'ed25519',
      edges,
      hosts: ['www', '@'],
      out,
      bundle: at('places'),
    })
    assert.deepEqual(
      ring.keys.map(({ role }) => role),
      ['ksk', 'zsk'],
    )
    assert.equal(ds.length, 2)
    assert.deepEqual(findings(out), [])
    const places = viewPresignedAddresses(readFileSync(at('places')))
    const ranked = [Uint8Array.of(192, 0, 2, 2), Uint8Array.of(192, 0, 2, 1)]
    assert.equal(places.choose(parseName('www.example.com'), types.A, ranked)?.data.length, 2)
    assert.match(readFileSync(out, 'utf8'), /www\.example\.com\. 30 IN AAAA 2001:db8::1/)
  })

  test('adds HTTPS if all edges serve TLS at one port, and DNSLink, unless the file has them', async () => {
    const edges = at('tls.json')
    const ports = (...list: number[]): string =>
      JSON.stringify(
        list.map((httpsPort, i) => ({ ipv4: `192.0.2.${i + 1}`, ...(httpsPort && { httpsPort }) })),
      )
    const own = at('own.zone')
    const text = zoneText.replace('TXT "some; thing"', 'A 192.0.2.9')
    writeFileSync(own, `${text}www HTTPS 1 . alpn=h3\n_dnslink.www TXT own\n@ CAA 0 issue "ca.test"\n`)
    const rows: [ports: string, more: Partial<SignZoneRequest>, found: RegExp[], missing: RegExp[]][] = [
      [
        ports(443, 443),
        { content: 'bafy' },
        [
          /^example\.com\. 30 IN HTTPS 1 \. alpn="h2,http\/1\.1"$/m,
          /^_dnslink\.example\.com\. 30 IN TXT "dnslink=\/ipfs\/bafy"$/m,
          /^www\.example\.com\. 3600 IN HTTPS 1 \. alpn="h3"$/m,
          /^_dnslink\.www\.example\.com\. 3600 IN TXT "own"$/m,
          /^example\.com\. 3600 IN CAA 0 issue "ca\.test"$/m,
          /^example\.com\. \d+ IN NSEC \S+ A NS SOA RRSIG NSEC DNSKEY CDS CDNSKEY ZONEMD HTTPS CAA$/m,
        ],
        [/^www\.example\.com\. 30 IN HTTPS/m],
      ],
      [
        ports(8443),
        {},
        [/^example\.com\. 30 IN HTTPS 1 \. alpn="h2,http\/1\.1" port=8443$/m],
        [/^_dnslink\.example/m],
      ],
      [ports(443, 8443), {}, [], [/^example\.com\. 30 IN HTTPS/m]],
      [ports(443, 0), {}, [], [/^example\.com\. 30 IN HTTPS/m]],
      [ports(443), { https: false }, [], [/^example\.com\. 30 IN HTTPS/m]],
    ]
    const out = at('tls.signed')
    for (const [list, more, found, missing] of rows) {
      writeFileSync(edges, list)
      await signZoneFile({
        file: own,
        ...usual,
        keys: at('tls'),
        edges,
        hosts: ['www', '@'],
        out,
        bundle: at('tls.places'),
        ...more,
      })
      assert.deepEqual(findings(out), [])
      const text = readFileSync(out, 'latin1')
      for (const line of found) assert.match(text, line)
      for (const line of missing) assert.doesNotMatch(text, line)
    }
    writeFileSync(edges, '[{ "ipv4": "192.0.2.1", "httpsPort": 70000 }]')
    await refused(sign({ edges, out, bundle: at('tls.places') }), /edge 0 has an invalid httpsPort/)
  })

  test('the command line: an encrypted key, its DS without the passphrase, and a check', () => {
    const passphrase = at('passphrase')
    writeFileSync(passphrase, 'correct horse battery\n')
    const inxt = (...words: string[]): string => {
      const main = join(import.meta.dirname, '..', '..', 'inxt.mjs')
      const { INXT_PASSPHRASE: _, ...env } = process.env
      const options = ['--zone', 'example.com', '--json']
      return execFileSync(process.execPath, [main, 'domain', 'zone', ...words, ...options], {
        encoding: 'utf8',
        env,
      })
    }
    const out = at('sealed.signed')
    const keys = ['--keys', at('sealed')]
    const made = JSON.parse(
      inxt('sign', file, ...keys, '--out', out, '--seal', '--passphrase-file', passphrase),
    )
    assert.deepEqual(JSON.parse(inxt('keys', ...keys)).ds, made.ds)
    const { isSigned, freshness } = JSON.parse(inxt('check', out))
    assert.deepEqual([isSigned, freshness], [true, 'fresh'])
    const secrets = readdirSync(at('sealed')).filter(name => name.endsWith('.private'))
    assert.match(readFileSync(join(at('sealed'), secrets[0]!), 'utf8'), /^Sealed: scrypt/m)
  })
})

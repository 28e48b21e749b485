import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { chmod, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import * as fc from 'fast-check'
import { type FaultCode, isFault } from '../../base/fault.ts'
import { parseName } from '../wire/name.ts'
import { algorithms, algorithmText, canSign, isRsa } from './algorithms.ts'
import { signingKey } from './dnskey.ts'
import { openKeyFolder } from './io/key-folder.ts'
import {
  keyFileName,
  parsePrivateFile,
  parsePublicFile,
  privateFile,
  publicFile,
  sealedFile,
} from './key-file.ts'
import { clockLeapOf, type Keyring, keyringText, parseKeyring, requireZone } from './keyring.ts'
import { defaultTiming, firstKey } from './rollover.ts'

const zone = parseName('example.com')
const secret = Uint8Array.from({ length: 32 }, (_, i) => i + 1)
const isCode = (code: FaultCode) => (error: unknown) => isFault(error, code)

describe('key file', () => {
  test('has the name that BIND uses, safe for file systems', () => {
    assert.equal(keyFileName(zone, 13, 42), 'Kexample.com.+013+00042')
    assert.equal(
      keyFileName(parseName('0/25.2.0.192.in-addr.arpa'), 15, 1),
      'K0%2f25.2.0.192.in-addr.arpa.+015+00001',
    )
    assert(!keyFileName(parseName('..\\/etc'.replaceAll('.', '\\.')), 15, 1).includes('/'))
  })

  test('the public file may have comments and parentheses, as other programs write it', () => {
    const key = signingKey(zone, true, 13, secret)
    const [, data] = publicFile(key, 'csk', 3600).split(' 257 3 13 ')
    for (const text of [
      `example.com.\tIN\tDNSKEY\t257 3 13 ${data!.trim()} ;{id = 123 (ksk), size = 256b}\n`,
      `; a key\nexample.com. 3600 IN DNSKEY 257 3 13 (\n  ${data!.slice(0, 40)}\n  ${data!.slice(40).trim()} ) ; KSK\n`,
    ])
      assert.equal(parsePublicFile(text, zone, 'f').tag, key.tag)
  })

  test('round trip, with and without encryption', () => {
    for (const algorithm of [algorithms.ED25519, algorithms.ECDSAP256SHA256]) {
      assert.deepEqual(parsePrivateFile(privateFile(algorithm, secret), 'f'), { algorithm, secret })
      const randomness = { salt: new Uint8Array(32).fill(1), nonce: new Uint8Array(12).fill(2) }
      const text = sealedFile(algorithm, secret, 'correct horse', randomness, 4)
      const { secret: open } = parsePrivateFile(text, 'f')
      assert(typeof open === 'function')
      assert.deepEqual(open('correct horse'), secret)
      assert.throws(() => open('wrong horse'), isCode('wallet/locked'))
      // The algorithm is authenticated with the encrypted key.
      const other = parsePrivateFile(
        text.replace(/Algorithm: \d+/, `Algorithm: ${28 - algorithm}`),
        'f',
      ).secret
      assert(typeof other === 'function')
      assert.throws(() => other('correct horse'), isCode('wallet/locked'))
    }
  })

  test('invalid files give a Fault that shows none of their content', async () => {
    const good = privateFile(13, secret)
    await fc.assert(
      fc.property(fc.nat(good.length - 1), fc.string({ maxLength: 8 }), (at, piece) => {
        try {
          parsePrivateFile(good.slice(0, at) + piece + good.slice(at + piece.length), 'f')
        } catch (error) {
          assert(isFault(error, 'config/invalid'))
          assert(!error.message.includes('AQID'))
        }
      }),
      { seed: 1 },
    )
  })
})

test('a private key without its leading zero, as BIND writes it', () => {
  const short = new Uint8Array(31).fill(7)
  const whole = Uint8Array.of(0, ...short)
  assert.deepEqual(signingKey(zone, true, 13, short).bytes, signingKey(zone, true, 13, whole).bytes)
  for (const [number, length] of [
    [13, 28],
    [13, 33],
    [15, 31],
  ] as const)
    assert.throws(
      () => signingKey(zone, true, number, new Uint8Array(length).fill(7)),
      isCode('config/invalid'),
    )
})

describe('key ring', () => {
  const ring: Keyring = {
    zone,
    algorithm: 13,
    keys: [firstKey(7, 'csk', 100)],
    timing: { ...defaultTiming, dnskeyTtlS: 3600, zoneTtlMaxS: 86_400 },
    serial: 5,
    usedAtS: 1_000_000,
  }

  test('round trip, and only Faults for invalid text', async () => {
    const text = keyringText(ring)
    assert.deepEqual(parseKeyring(text, 'f'), ring)
    await fc.assert(
      fc.property(fc.nat(text.length - 1), fc.string({ maxLength: 6 }), (at, piece) => {
        try {
          parseKeyring(text.slice(0, at) + piece + text.slice(at + piece.length), 'f')
        } catch (error) {
          assert(isFault(error), `${error}`)
        }
      }),
      { seed: 1 },
    )
  })

  test('rejects another zone and a clock that jumped', () => {
    requireZone(ring, zone)
    assert.throws(() => requireZone(ring, parseName('example.org')), isCode('config/invalid'))
    const leaps = [86_400, -60, -3600, 400 * 86_400].map(leapS => clockLeapOf(ring, ring.usedAtS + leapS))
    assert.deepEqual(leaps.map(Boolean), [false, false, true, true])
  })
})

describe('key folder', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-keys-'))
  })
  after(() => rm(folder, { recursive: true }))
  const open = { forOpening: async () => 'never', forSealing: async () => undefined }

  test('a new key is readable by its owner only', async () => {
    const keys = openKeyFolder(join(folder, 'a', 'b'), zone, open)
    assert.equal(await keys.readRing(), undefined)
    const key = await keys.makeKey(13, 'zsk', 3600, [])
    const again = await keys.readKey(13, 'zsk', key.tag)
    assert.deepEqual(again.bytes, key.bytes)
    for (const name of await readdir(keys.folder)) {
      assert.equal((await stat(join(keys.folder, name))).mode & 0o077, 0, name)
    }
    assert.equal((await stat(keys.folder)).mode & 0o077, 0)
    await assert.rejects(keys.readKey(13, 'ksk', key.tag), isCode('config/invalid'))
    const file = join(keys.folder, `${keyFileName(zone, 13, key.tag)}.private`)
    await chmod(file, 0o640)
    await assert.rejects(keys.readKey(13, 'zsk', key.tag), isCode('config/unreadable'))
    await chmod(file, 0o600)
    await writeFile(file, privateFile(13, secret))
    await assert.rejects(keys.readKey(13, 'zsk', key.tag), isCode('config/invalid'))
    await rm(file)
    await assert.rejects(keys.readKey(13, 'zsk', key.tag), isCode('config/unreadable'))
  })

  const [dsFromKey, keygen, signZone] = ['dnssec-dsfromkey', 'dnssec-keygen', 'dnssec-signzone'] as const
  const skip = spawnSync(dsFromKey, ['-h']).error !== undefined && 'no dnssec-dsfromkey (apt: bind9-utils)'
  test('BIND reads our keys, and we read keys from BIND', { skip }, async () => {
    const keys = openKeyFolder(folder, zone, open)
    const zoneFile = join(folder, 'zone')
    await writeFile(zoneFile, '@ 300 SOA ns h 1 7200 3600 1209600 300\n@ 300 NS ns\nns 300 A 192.0.2.1\n')
    for (const number of Object.values(algorithms).filter(canSign)) {
      const key = await keys.makeKey(number, 'ksk', 3600, [])
      const file = join(folder, keyFileName(zone, number, key.tag))
      const ds = execFileSync(dsFromKey, [file], { encoding: 'utf8' })
      assert.match(ds, new RegExp(`^example.com. IN DS ${key.tag} ${number} 2 `))
      const signing = [
        '-S',
        '-K',
        folder,
        '-z',
        '-o',
        'example.com',
        '-f',
        `${zoneFile}.signed`,
        zoneFile,
        file,
      ]
      execFileSync(signZone, signing, { cwd: folder, stdio: 'pipe' })
    }
    for (const number of Object.values(algorithms).filter(canSign)) {
      const options = isRsa(number) ? ['-b', '1024'] : []
      const name = algorithmText(number)
      const made = execFileSync(
        keygen,
        ['-q', '-K', folder, '-f', 'KSK', '-a', name, ...options, 'example.com'],
        { encoding: 'utf8' },
      ).trim()
      const text = await readFile(join(folder, `${made}.private`), 'utf8')
      const { algorithm, secret: own } = parsePrivateFile(text, made)
      assert.equal(algorithm, number)
      assert(own instanceof Uint8Array)
      assert(made.endsWith(String(signingKey(zone, true, algorithm, own).tag).padStart(5, '0')), made)
    }
  })
})

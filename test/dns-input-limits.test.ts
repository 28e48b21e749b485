// The readers of zone files, lists, key files and SRP updates, with inputs ten times the usual size and beyond. They
// run in a thread whose heap is limited, so an input that multiplies in memory fails the test. One that takes quadratic
// time would run for hours.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { isFault } from '../base/fault.ts'
import { createBlockedNames } from '../local-resolver/filter/blocked-names.ts'
import { readBlockList } from '../local-resolver/filter/parse-block-lists.ts'
import { parseTsigKeys } from '../resolver/transfer/tsig-key-file.ts'
import { readSrpUpdate } from '../resolver/update/srp.ts'
import { createSrpClient } from '../resolver/update/testing-srp-client.ts'
import { parseName } from '../resolver/wire/name.ts'
import { packZone } from '../resolver/zone/build-zone.ts'
import { zoneFileContent } from '../resolver/zone/io/zone-file-with-includes.ts'
import { readZone } from '../resolver/zone/parse-zone-file.ts'

const times = (count: number, part: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => part(i)).join('')

const apex = parseName('example.com')
/** The lines of a test begin at line 5. */
const head = '$TTL 60\n@ SOA ns hostmaster 1 7200 3600 1209600 60\n@ NS ns\nns A 192.0.2.1\n'

function zone(text: string, included = ''): string {
  const { records, warnings } = readZone(head + text, apex, { include: file => ({ file, text: included }) })
  packZone(records, apex)
  return `${records.length - 3} records, ${warnings.length} warnings`
}

function list(text: string): string {
  const work = readBlockList(text, createBlockedNames('list'))
  for (let step = work.next(); ; step = work.next()) {
    if (!step.done) continue
    const { names, ignored, firstOverLimit: over } = step.value
    return `${names} names, ${ignored} ignored${over ? `; ${over.line}: ${over.what}` : ''}`
  }
}

function srp(count: number): string {
  const device = createSrpClient()
  const instances = Array.from({ length: count }, (_, i) => `s${i}._hap._tcp`)
  const services = instances.map(name => `_hap._tcp PTR ${name}\n${name} SRV 0 0 80 lamp\n${name} TXT "a"\n`)
  const records = `lamp A 192.0.2.5\nlamp KEY ${device.key}\n${services.join('')}`
  const update = readSrpUpdate(
    device.update({ zone: 'lab.inxt', records, clears: ['lamp', ...instances] }),
    0,
  )
  return typeof update === 'number' ? `rcode ${update}` : `${update.services.length} services`
}

const keys = (text: string): string => `${parseTsigKeys(text, 'keys').length} keys`
const address = (i: number): string => `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`

const inputs: Record<string, readonly [read: () => string, outcome: RegExp]> = {
  'a large zone': [() => zone(times(50_000, i => `h${i} A ${address(i)}\n`)), /^50000 records, 0 warnings$/],
  'a generated /16': [() => zone('$GENERATE 0-65535 h$ CNAME ns'), /^65536 records/],
  'a range without end': [
    () => zone('$GENERATE 1-4000000000 h$ A 192.0.2.1'),
    /^5:1: \$GENERATE would make 4000000000 records in this zone; the limit is 300000$/,
  ],
  'a range of ignored records': [
    () => zone('$GENERATE 1-4000000000 h$ ALIAS x'),
    /^5:1: .* limit is 300000$/,
  ],
  'ranges that add up': [
    () => zone('$GENERATE 1-2 a$ CNAME ns\n$GENERATE 1-299999 b$ CNAME ns'),
    /^6:1: \$GENERATE would make 300001 records/,
  ],
  'a step of zero': [() => zone('$GENERATE 1-2/00 h$ CNAME ns'), /^5:1: \$GENERATE needs a range/],
  'wide generated records': [
    () => zone(`$GENERATE 1-200000 h$ TXT ${'x'.repeat(1000)}`),
    /^5:1: .* more than 67108864 characters/,
  ],
  'unclosed formats': [() => zone(`$GENERATE 1-1 h$ TXT ${'${'.repeat(140_000)}`), /may have 65535$/],
  'includes that multiply': [
    () => zone('$INCLUDE a', '$INCLUDE b\n'.repeat(10)),
    /^b:1:1: more than 10 files include each other/,
  ],
  'too many includes': [() => zone('$INCLUDE a\n'.repeat(20_000)), /^10005:1: .* more than 10000 \$INCLUDE/],
  'a large file, included often': [
    () => zone('$INCLUDE a\n'.repeat(5000), `;${'x'.repeat(30_000_000)}`),
    /^13:10: .* more than 268435456 octets/,
  ],
  'a file without end': [() => `${zoneFileContent('/dev/zero').length}`, /more than the 268435456 octets/],
  'a line without end': [() => zone(`a TXT ${'x '.repeat(10_000_000)}`), /^5:1: .* 300000 characters$/],
  'an open parenthesis': [() => zone(`a TXT (${'x\n'.repeat(10_000_000)}`), /^5:7: .* not closed within/],
  'errors without end': [
    () => zone(')\n'.repeat(10_000_000)),
    /^5:1: a closing parenthesis has no opening one.*\n104:1: [^\n]*$/s,
  ],
  'a record that is too large': [
    () => zone(`a TXT ${'x '.repeat(40_000)}`),
    /^5:\d+: the data has 80000 octets/,
  ],
  'a long name in another script': [
    () => zone(`${'\xc3\xa4\xc3\xb6'.repeat(70_000)} TXT x`),
    /^5:1: a name of/,
  ],
  'a type repeated in a bitmap': [() => zone(`a NSEC b ${'A '.repeat(200_000)}`), /^1 records/],
  'the largest RRset': [() => zone(times(4095, i => `a A ${address(i)}\n`)), /^4095 records/],
  'a larger RRset': [
    () => zone(times(30_000, i => `a A ${address(i)}\n`)),
    /^4100:1: .* no answer can hold$/,
  ],
  'too many types': [
    () => zone(times(30_000, i => `a TYPE${1000 + i} \\# 0\n`)),
    /^5:1: .* the limit is 256$/,
  ],
  'a list of 500,000 names': [
    () => list(times(500_000, i => `0.0.0.0 ad${i}.example\n`)),
    /^500000 names, 0/,
  ],
  'a long line in a list': [
    () => list(`a.example\naddress=/${'a/'.repeat(40_000)} x\nb.example`),
    /^2 names, 1 ignored; 2: the line has more than 8192 characters$/,
  ],
  'lines just below the limit': [
    () => list(`address=/${'a/'.repeat(4000)} x\n`.repeat(2000)),
    /^0 names, 2000/,
  ],
  'a long comment': [() => list(`a.example${' #\u2028'.repeat(1_000_000)}`), /^1 names, 0 ignored$/],
  'too many patterns': [
    () => list(times(10_001, i => `ad*${i}.example\n`)),
    /^10000 names, 1 ignored; 10001: /,
  ],
  'too many addresses': [
    () => list(times(2000, i => `${address(i)} a\n`)),
    /^1000 names, 1000 ignored; 1001: /,
  ],
  'a thousand keys': [
    () =>
      keys(times(1000, i => `key k${i} { algorithm hmac-sha256; secret "${'A'.repeat(43)}="; }; /* a */\n`)),
    /^1000 keys$/,
  ],
  'unclosed keys': [() => keys('key a { '.repeat(130_000)), /must contain only key/],
  'unclosed comments': [() => keys('/* '.repeat(340_000)), /must contain only key/],
  'a device with 100 services': [() => srp(100), /^100 services$/],
  'a device with more': [() => srp(101), /^rcode 5$/],
}

function outcomeOf(read: () => string): string {
  try {
    return read()
  } catch (error) {
    if (!isFault(error)) throw error
    return error.message
  }
}

if (!isMainThread) parentPort!.postMessage(Object.values(inputs).map(([read]) => outcomeOf(read)))
else {
  test('DNS input is read in 192 MB, or refused with the limit and the line', async () => {
    const worker = new Worker(import.meta.filename, { resourceLimits: { maxOldGenerationSizeMb: 192 } })
    const [outcomes] = await once(worker, 'message')
    const wrong = Object.entries(inputs).flatMap(([name, [, expected]], i) =>
      expected.test(outcomes[i]) ? [] : [`${name}: ${outcomes[i].slice(0, 200)}`],
    )
    assert.deepEqual(wrong, [])
  })
}

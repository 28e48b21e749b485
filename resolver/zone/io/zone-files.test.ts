// Zone files that change, with a reader that accepts one line, `serial N`, and reports errors for everything else.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { pino } from 'pino'
import { Fault, isFault } from '../../../base/fault.ts'
import { parseName } from '../../wire/name.ts'
import { createZoneLookup } from '../look-up-name.ts'
import type { Zone } from '../zone.ts'
import { openZoneFiles, type ReadZone } from './zone-files.ts'
import { createZoneReader } from './zone-reader.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-zones-'))
after(() => rm(folder, { recursive: true }))

const read: ReadZone = async ({ file, apex }, known) => {
  const text = await readFile(file, 'latin1').catch(cause => {
    throw new Fault('config/unreadable', `${file} cannot be read`, { cause })
  })
  if (text === known) return undefined
  const serial = /^serial (\d+)\n$/.exec(text)?.[1]
  if (serial === undefined) throw new Fault('config/invalid', `${file}:1:1 no serial\n${file}:2:7 no end`)
  const zone = { apex } as Zone
  return {
    zone,
    serial: Number(serial),
    records: 1,
    warnings: [],
    life: undefined,
    digest: text,
    included: [],
  }
}

async function opened(text: string) {
  const lines: { msg: string; [field: string]: unknown }[] = []
  const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) })
  const file = join(await mkdtemp(join(folder, 'case-')), 'zone')
  await writeFile(file, text)
  const zones = await openZoneFiles([{ apex: parseName('example.com'), file }], read, log)
  return { file, zones, lines, log }
}

describe('zone files', () => {
  test('a valid new version gives a new array with a new zone', async () => {
    const { file, zones, lines } = await opened('serial 1\n')
    const before = zones.zones()
    await zones.reload()
    assert.equal(zones.zones(), before)
    await writeFile(file, 'serial 2\n')
    await zones.reload(file)
    assert.notEqual(zones.zones(), before)
    assert.equal(zones.versions()[0]?.serial, 2)
    assert.deepEqual([lines.at(-1)?.msg, lines.at(-1)?.['to']], ['a zone was replaced', 2])
  })
  test('a version with errors is logged, and the old one stays', async () => {
    const { file, zones, lines } = await opened('serial 1\n')
    const before = zones.zones()
    await writeFile(file, 'nonsense')
    await zones.reload()
    assert.equal(zones.zones(), before)
    assert.deepEqual(
      lines.map(({ msg }) => msg),
      [`${file}:1:1 no serial`, `${file}:2:7 no end`, 'a zone file has errors: the old version stays in use'],
    )
    await rm(file)
    await zones.reload()
    assert.equal(zones.zones(), before)
    assert.match(lines.at(-2)!.msg, /cannot be read/)
  })
  test('a serial that does not increase is logged', async () => {
    const { file, zones, lines } = await opened('serial 5\n')
    await writeFile(file, 'serial 4\n')
    await zones.reload()
    assert.equal(zones.versions()[0]?.serial, 4)
    assert.equal(lines[0]?.msg, 'a zone changed without a higher serial: secondaries keep the old version')
  })
  test('a start without a valid zone reports the errors of all files', async () => {
    const names = ['a', 'b'].map(name => join(folder, name))
    await writeFile(names[0]!, 'bad')
    const files = names.map((file, i) => ({ apex: parseName(`z${i}.test`), file }))
    await assert.rejects(openZoneFiles(files, read, pino({ level: 'silent' })), error => {
      assert.ok(isFault(error, 'config/invalid'))
      assert.match(error.message, /\/a:1:1 no serial\n.*\/a:2:7 no end\n.*\/b cannot be read/s)
      return true
    })
  })
  test('a zone has one file', async () => {
    const { file, log } = await opened('serial 1\n')
    const twice = [1, 2].map(() => ({ apex: parseName('example.com'), file }))
    await assert.rejects(openZoneFiles(twice, read, log), error => isFault(error, 'config/invalid'))
  })
  test('signatures are logged at a third, a tenth and the end of their lifetime', async () => {
    const lines: { level: number; msg: string; endsAt: string }[] = []
    const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) })
    const file = join(folder, 'signed')
    const zoneText = (days: number): string => `@ 60 SOA ns m ${days} 1 1 1 1
@ 60 NS ns
ns 60 A 192.0.2.1
@ 60 RRSIG SOA 13 2 60 197002${String(days).padStart(2, '0')}000000 19700201000000 1 example.com. AQ==
`
    await writeFile(file, zoneText(11))
    // 1970-02-01; the signature lasts for ten more days.
    const beginAt = 31 * 86_400_000
    let now = beginAt
    let check = (): void => {}
    const after = (_: number, action: () => void): (() => void) => {
      check = action
      return () => {}
    }
    const files = [{ apex: parseName('example.com'), file }]
    using reader = createZoneReader()
    const zones = await openZoneFiles(files, reader.read, log, { after }, () => now)
    const loggedAfter = (days: number): string[] => {
      now = beginAt + days * 86_400_000
      lines.length = 0
      check()
      return lines.map(({ level, msg }) => `${level} ${msg.split(':')[0]}`)
    }
    assert.deepEqual(loggedAfter(6), [])
    assert.deepEqual(loggedAfter(6.7), ['40 a third of the lifetime of the signatures is left'])
    assert.equal(lines[0]!.endsAt, '1970-02-11T00:00:00.000Z')
    assert.deepEqual(loggedAfter(6.8), [])
    assert.deepEqual(loggedAfter(9.1), ['50 a tenth of the lifetime of the signatures is left'])
    assert.deepEqual(loggedAfter(10.1), ['50 the signatures have expired'])
    // The clock was wrong and is set back.
    assert.deepEqual(loggedAfter(6.7), ['40 a third of the lifetime of the signatures is left'])
    assert.deepEqual(loggedAfter(10.1), ['50 the signatures have expired'])
    lines.length = 0
    await writeFile(file, zoneText(12))
    await zones.reload()
    assert.match(lines.at(-1)!.msg, /^a tenth/)
    await writeFile(file, zoneText(28))
    await zones.reload()
    assert.deepEqual(loggedAfter(10.2), [])
  })
})

test('a zone with errors does not stop the others, and is served when it is corrected', async () => {
  const paths = ['good', 'late'].map(name => join(folder, name))
  await writeFile(paths[0]!, 'serial 1\n')
  await writeFile(paths[1]!, 'nonsense')
  const lines: { msg: string }[] = []
  const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) })
  const files = paths.map((file, i) => ({ apex: parseName(`z${i}.test`), file }))
  const zones = await openZoneFiles(files, read, log)
  assert.deepEqual([zones.versions().length, zones.zones()[1]?.isUnavailable], [1, true])
  assert.equal(lines.at(-1)?.msg, 'a zone file has errors: queries for the zone get SERVFAIL')
  const question = { name: parseName('www.z1.test'), type: 1, class: 1 }
  assert.deepEqual(createZoneLookup(zones.zones())(question), { kind: 'error', rcode: 2, extendedError: 14 })
  await writeFile(paths[1]!, 'serial 3\n')
  await zones.reload(paths[1])
  assert.deepEqual([zones.versions().length, zones.zones()[1]?.isUnavailable], [2, undefined])
})

test('a change of an included file reloads the zone', async () => {
  const file = join(folder, 'main')
  await writeFile(file, `@ 60 SOA ns m 1 9 9 99 1\n@ 60 NS ns\n$INCLUDE hosts\n`)
  await writeFile(join(folder, 'hosts'), 'ns 60 A 192.0.2.1\n')
  using reader = createZoneReader()
  const apex = parseName('example.com')
  const zones = await openZoneFiles([{ apex, file }], reader.read, pino({ level: 'silent' }))
  assert.deepEqual(zones.files(), [file, join(folder, 'hosts')])
  await writeFile(join(folder, 'hosts'), 'ns 60 A 192.0.2.1\nwww 60 A 192.0.2.2\n')
  await zones.reload(join(folder, 'hosts'))
  assert.equal(zones.versions()[0]?.records, 4)
})

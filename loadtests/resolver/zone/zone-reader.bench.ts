// The load on the serving thread while another thread reads a zone of a million records.
//
//   npm run bench -- zone-reader [names]
//
// Measures the longest turn of the event loop in CPU time, including garbage collection, so other processes do not
// count. The baseline is the same loop with nothing to read. reload.bench.ts measures what queries wait
// in total.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { realClock } from '../../../base/io/clock.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createZoneReader } from '../../../resolver/zone/io/zone-reader.ts'

const names = Number(process.argv.find(word => /^[0-9]+$/.test(word)) ?? 1_000_000)
const restMs = 5000
const folder = mkdtempSync(join(tmpdir(), 'inxt-reader-bench-'))
const file = join(folder, 'zone')

function writeZone(): void {
  const lines = ['$TTL 300\n@ SOA ns h 1 7200 3600 1209600 300\n@ NS ns\nns A 192.0.2.1']
  for (let i = 0; i < names; i++) lines.push(`n${i} A 10.${(i >>> 16) & 255}.${(i >>> 8) & 255}.${i & 255}`)
  writeFileSync(file, lines.join('\n'))
}

function ownMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

/** Runs turns until `isDone`. */
async function turn(what: string, isDone: () => boolean): Promise<void> {
  const startedAt = realClock.now()
  let longestMs = 0
  while (!isDone()) {
    const before = ownMs()
    await setImmediate()
    longestMs = Math.max(longestMs, ownMs() - before)
  }
  const seconds = ((realClock.now() - startedAt) / 1000).toFixed(1)
  console.log(`${what}: ${seconds} s, longest turn ${longestMs.toFixed(1)} ms of its own`)
}

try {
  writeZone()
  const restUntil = realClock.now() + restMs
  await turn('at rest', () => realClock.now() > restUntil)
  using reader = createZoneReader()
  for (const what of ['reading', 'reading again']) {
    let isRead = false
    const reading = reader.read({ apex: parseName('example.com'), file }, undefined)
    void reading.finally(() => (isRead = true))
    await turn(what, () => isRead)
    console.log(`  ${(await reading)?.records} records`)
  }
} finally {
  rmSync(folder, { recursive: true })
}

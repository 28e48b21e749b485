// Query latency and memory while a zone of a million records is reloaded.
//
//   npm run bench -- resolver/zone/reload
//
// One process serves the zone (`inxt serve dns`), another sends one query after the other, and the file is
// replaced with a new version. The baseline is the longest latency without a reload in the same run.

import type { ChildProcess } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { realClock } from '../../../base/io/clock.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../../resolver/wire/message.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { startInxt } from '../../../test/harness/launcher.ts'

const names = Number(process.argv.find(word => /^[0-9]+$/.test(word)) ?? 1_000_000)
const address = '127.0.93.2'
const port = 5411
const quietMs = 5000
const folder = mkdtempSync(join(tmpdir(), 'inxt-reload-bench-'))
const file = join(folder, 'zone')

function writeZone(serial: number): void {
  const lines = [`$TTL 300\n@ SOA ns h ${serial} 7200 3600 1209600 300\n@ NS ns\nns A ${address}`]
  for (let i = 0; i < names; i++) lines.push(`n${i} A 10.${(i >>> 16) & 255}.${(i >>> 8) & 255}.${i & 255}`)
  writeFileSync(`${file}.new`, lines.join('\n'))
  renameSync(`${file}.new`, file)
}

const question = encodeMessage({
  id: 7,
  flags: 0,
  questions: [{ name: parseName('example.com'), type: types.SOA, class: 1 }],
  answers: [],
  authorities: [],
  additionals: [],
})

/** Sends queries until `isDone`. Returns the latencies in ms, the longest first. */
async function lookUp(isDone: (serial: number) => boolean): Promise<number[]> {
  const socket = createSocket('udp4')
  socket.connect(port, address)
  await once(socket, 'connect')
  const waits: number[] = []
  for (let serial = 0; !isDone(serial);) {
    const startedAt = realClock.now()
    socket.send(question)
    const [packet] = (await once(socket, 'message')) as [Uint8Array]
    waits.push(realClock.now() - startedAt)
    const data = decodeMessage(packet).answers[0]?.data
    serial = data?.kind === 'authority' ? data.serial : 0
  }
  socket.close()
  return waits.sort((a, b) => b - a)
}

function residentMib(child: ChildProcess): string {
  const [, kib] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'latin1'))!
  return `${Math.round(Number(kib) / 1024)} MiB resident`
}

function print(what: string, waits: readonly number[], child: ChildProcess): void {
  const at = (share: number): string => waits[Math.floor(waits.length * share)]!.toFixed(1)
  const over20 = waits.filter(wait => wait > 20).length
  const figures = `longest ${at(0)} ms, 1 in 1000 above ${at(0.001)} ms, ${over20} above 20 ms`
  console.log(`${what.padEnd(12)} ${waits.length} answers: ${figures}; ${residentMib(child)}`)
}

writeZone(1)
const open = ['--set', 'dns.rrl.responsesPerS=0', '--set', 'dns.rrl.prefixResponsesPerS=0']
const words = ['serve', 'dns', `example.com=${file}`, '--dns', `${address}:${port}`, ...open]
const { child, printed } = startInxt(words)
try {
  await printed(/^ready/m)
  const quietUntil = realClock.now() + quietMs
  print('at rest', await lookUp(() => realClock.now() > quietUntil), child)
  const startedAt = realClock.now()
  writeZone(2)
  const waits = await lookUp(serial => serial === 2)
  print('reloading', waits, child)
  console.log(`the new version was served after ${((realClock.now() - startedAt) / 1000).toFixed(1)} s`)
} finally {
  child.kill()
  rmSync(folder, { recursive: true })
}

// Runs dnsperf on one core against a DNS server on another, and reads its report.

import { type ChildProcess, execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { cpuTimeUs } from './server-process.ts'

export interface DnsTarget {
  readonly name: string
  readonly address: string
  readonly port: number
}

export interface DnsRun {
  readonly answersPerS: number
  /** CPU time of the server for one answer. */
  readonly cpuUs: number
  readonly lost: number
}

const run = promisify(execFile)
const loadCore = 1
const outputBytesMax = 64 * 1024 * 1024

/** Returns the report. */
export async function dnsperf({ address, port }: DnsTarget, words: readonly string[]): Promise<string> {
  const all = ['-c', `${loadCore}`, 'dnsperf', '-s', address, '-p', `${port}`, '-t', '2', ...words]
  const { stdout } = await run('taskset', all, { maxBuffer: outputBytesMax })
  return stdout
}

/** Asks the questions in `file`, as `words` say. Throws unless every answer is NOERROR. */
export async function drive(
  target: DnsTarget,
  server: ChildProcess,
  file: string,
  words: readonly string[],
): Promise<DnsRun> {
  const before = cpuTimeUs(server)
  const report = await dnsperf(target, ['-d', file, ...words])
  const usedUs = cpuTimeUs(server) - before
  if (!/Response codes:\s+NOERROR \d+ \(100\.00%\)/.test(report))
    throw new Error(`${target.name} answers otherwise:\n${report}`)
  const number = (pattern: RegExp): number => Number(pattern.exec(report)?.[1])
  return {
    answersPerS: number(/Queries per second:\s+([\d.]+)/),
    cpuUs: usedUs / number(/Queries completed:\s+(\d+)/),
    lost: number(/Queries lost:\s+(\d+)/),
  }
}

/** Latencies in ms, in ascending order, at a rate that leaves every server idle most of the time. */
export async function latencies(
  target: DnsTarget,
  file: string,
  words: readonly string[],
): Promise<readonly number[]> {
  const report = await dnsperf(target, ['-d', file, '-l', '2', '-Q', '2000', '-v', ...words])
  const lines = report.matchAll(/^> \S+ \S+ \S+ ([\d.]+)$/gm)
  return Array.from(lines, ([, seconds]) => 1000 * Number(seconds)).sort((a, b) => a - b)
}

/** An A query for example.org with a client cookie (RFC 7873). */
const cookieQuery = Buffer.from(
  '000100000001000000000001076578616d706c65036f7267000001000100002904d000000000000c000a0008696e78742d6c6f61',
  'hex',
)
const clientCookie = cookieQuery.subarray(-8)

/** The client cookie and that of the server, in hexadecimal. */
export async function cookieOf({ name, address, port }: DnsTarget): Promise<string> {
  const socket = createSocket('udp4')
  socket.send(cookieQuery, port, address)
  // Meanwhile, this process may encode the queries for another server, which takes seconds.
  const [answer] = (await once(socket, 'message', { signal: AbortSignal.timeout(60_000) })) as [Buffer]
  socket.close()
  const at = answer.indexOf(clientCookie)
  if (at < 0) throw new Error(`${name} has no cookies`)
  return answer.toString('hex', at, at + answer.readUInt16BE(at - 2))
}

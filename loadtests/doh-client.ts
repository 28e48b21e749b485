// Asks a name server over HTTPS (RFC 8484) by h2load, as dnsperf.ts does by the other transports: dnsperf 2.10 reads
// one answer of each TLS record, and this server sends those of one moment together.

import type { ChildProcess } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import type { DnsRun, DnsTarget } from './dnsperf.ts'
import { runH2load } from './http-clients.ts'
import { cpuTimeUs } from './server-process.ts'

const clients = ['-c8', '-m25']

/** Asks the questions of a file for dnsperf. */
export async function driveDoh(
  target: DnsTarget,
  server: ChildProcess,
  file: string,
  seconds: number,
): Promise<DnsRun> {
  const before = cpuTimeUs(server)
  const words = [...clients, `-D${seconds}`, ...urlsOf(target, file)]
  const { requests, failed } = await runH2load(words, `${file}.log`)
  return {
    answersPerS: requests / seconds,
    cpuUs: (cpuTimeUs(server) - before) / requests,
    lost: failed,
  }
}

/** Returns latencies in the form that dnsperf.ts returns. */
export async function dohLatencies(target: DnsTarget, file: string): Promise<readonly number[]> {
  const words = [...clients, '--rps=250', '-D2', ...urlsOf(target, file)]
  return (await runH2load(words, `${file}.log`)).times.toSorted((a, b) => a - b)
}

function urlsOf({ address, port }: DnsTarget, file: string): string[] {
  const names = readFileSync(file, 'utf8').trimEnd().split('\n')
  const urls = names.map(line => {
    const query = queryOf(line.split(' ')[0]!).toString('base64url')
    return `https://${address}:${port}/dns-query?dns=${query}\n`
  })
  writeFileSync(`${file}.urls`, urls.join(''))
  return ['-i', `${file}.urls`]
}

/** Asks for an A record. The ID is 0, which lets HTTP caches share the answer. */
function queryOf(name: string): Buffer {
  const labels = name.split('.').map(label => Buffer.from(`${String.fromCharCode(label.length)}${label}`))
  return Buffer.concat([
    Buffer.from('000001000001000000000000', 'hex'),
    ...labels,
    Buffer.from('0000010001', 'hex'),
  ])
}

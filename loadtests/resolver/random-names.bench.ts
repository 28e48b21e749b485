// The local resolver and unbound while a program asks for 10,000 random names a second whose server is silent: how many
// of the other questions are answered, how soon, and how much memory the flood takes.
//
//     npm run bench -- random-names
//
// Each other question is for a new name at a server that answers. dnsperf and both name servers share one core, and the
// resolver has the other one.

import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { inxtPath, stopProcess } from '../../test/harness/processes.ts'
import { stubResolver } from '../../test/harness/visitor.ts'
import { isInstalled, residentMb, type ServerCommand, startOn, whenAnswering } from '../server-process.ts'

const floodPerS = 10_000
const floodS = 15
const everyMs = 100
/** The C library waits as long. */
const timeoutMs = 5000
const address = '127.0.95.1'
const silentPort = 5420
const upstreamPort = 5421
const oursPort = 5422
const unboundPort = 5423
const folder = mkdtempSync(join(tmpdir(), 'inxt-random-names-'))
/** An A query for a.example.com with RD. */
const probe = Buffer.from('000101000001000000000000016107' + '6578616d706c6503636f6d0000010001', 'hex')

function written(name: string, text: string): string {
  const file = join(folder, name)
  writeFileSync(file, text)
  return file
}

function upstream(): ServerCommand {
  const zone = `$TTL 3600\n@ SOA ns hostmaster 1 7200 3600 1209600 60\n@ NS ns\nns A ${address}\n* A 192.0.2.1\n`
  const place = [`example.com=${written('zone', zone)}`, '--dns', `${address}:${upstreamPort}`]
  return { name: 'upstream', command: process.execPath, words: [inxtPath, 'serve', 'dns', ...place] }
}

function ours(): ServerCommand {
  const forwards = [`silent.test=udp://${address}:${silentPort}`, `udp://${address}:${upstreamPort}`]
  const quiet = ['--page', 'off', '--negative-trust-anchor', '.', '--cache-file', join(folder, 'cache')]
  const words = [
    'resolver',
    '--listen',
    `${address}:${oursPort}`,
    ...forwards.flatMap(to => ['--forward', to]),
  ]
  return { name: 'ours', command: process.execPath, words: [inxtPath, ...words, ...quiet] }
}

function unbound(): ServerCommand {
  const configuration = `server:
  interface: ${address}@${unboundPort}
  access-control: 127.0.0.0/8 allow
  username: ""
  chroot: ""
  directory: "${folder}"
  pidfile: "${folder}/unbound.pid"
  use-syslog: no
  do-not-query-localhost: no
  module-config: "iterator"
remote-control:
  control-enable: no
forward-zone:
  name: "silent.test."
  forward-addr: ${address}@${silentPort}
forward-zone:
  name: "."
  forward-addr: ${address}@${upstreamPort}
`
  return { name: 'unbound', command: 'unbound', words: ['-d', '-c', written('unbound.conf', configuration)] }
}

async function measure(server: ServerCommand, port: number, flood: string): Promise<void> {
  const child = startOn(0, server)
  try {
    await whenAnswering(server, child, [port, address], probe)
    const before = residentMb(child)
    const limits = ['-l', `${floodS}`, '-Q', `${floodPerS}`, '-q', '60000', '-c', '20', '-t', '5']
    const words = ['-c', '1', 'dnsperf', '-s', address, '-p', `${port}`, '-d', flood, ...limits]
    const load = spawn('taskset', words, { stdio: 'ignore' })
    const ended = once(load, 'exit')
    const resolver = stubResolver([`${address}:${port}`], { timeout: timeoutMs, tries: 1 })
    const asking: Promise<number | undefined>[] = []
    for (let i = 0; i < (floodS * 1000) / everyMs; i++) {
      const startedAt = performance.now()
      asking.push(
        resolver.resolve4(`other${i}.example.com`).then(
          () => performance.now() - startedAt,
          () => undefined,
        ),
      )
      await delay(everyMs)
    }
    const took = (await Promise.all(asking)).filter(ms => ms !== undefined).sort((a, b) => a - b)
    await ended
    const at = (share: number): string => took[Math.floor(share * (took.length - 1))]?.toFixed(1) ?? '–'
    const memory = `${before.toFixed(0)} → ${residentMb(child).toFixed(0)} MB`
    const shown = `${took.length} of ${asking.length} others answered, median ${at(0.5)} ms, 99 % ${at(0.99)} ms`
    console.log(`  ${server.name.padEnd(8)}${shown}, ${memory}`)
  } finally {
    await stopProcess(child)
  }
}

async function run(): Promise<void> {
  if (!isInstalled('dnsperf')) return console.log('  dnsperf is not installed (apt: dnsperf)')
  const silent = createSocket('udp4')
  silent.bind(silentPort, address)
  const source = startOn(1, upstream())
  try {
    await whenAnswering(upstream(), source, [upstreamPort, address], probe)
    const names = Array.from({ length: floodPerS * floodS }, (_, i) => `r${i}.silent.test A\n`)
    const flood = written('flood', names.join(''))
    await measure(ours(), oursPort!, flood)
    if (isInstalled('unbound')) await measure(unbound(), unboundPort!, flood)
  } finally {
    silent.close()
    await stopProcess(source)
  }
}

try {
  await run()
} finally {
  rmSync(folder, { recursive: true, force: true })
}

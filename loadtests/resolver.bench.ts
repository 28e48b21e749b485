// The local resolver beside unbound and dnsmasq: answers from the cache, and the first answers to new names. Run
// `npm run bench -- loadtests/resolver`; servers that are not installed are named and left out.
//
// All three forward to the same name server on loopback and run on one core each, one after the other, while dnsperf
// has another one. Figures are answers per second of CPU time of the server, which other load on the machine
// changes little. Compare the ratios within a run.

import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { seededRandom } from '../base/random.ts'
import { inxtPath, stopProcess } from '../test/harness/processes.ts'
import { drive } from './dnsperf.ts'
import { isInstalled, residentMb, type ServerCommand, startOn, whenAnswering } from './server-process.ts'

const spanS = 3
const hotNames = 10_000
const spellings = 10
const coldNames = 90_000
const address = '127.0.94.1'
const upstreamPort = 5410
const folder = mkdtempSync(join(tmpdir(), 'inxt-resolver-bench-'))

interface Server extends ServerCommand {
  readonly port: number
}

/** Answers per second of CPU time. */
interface Figures {
  readonly hotPerS: number
  readonly coldPerS: number
  readonly memoryMb: number
}

function written(name: string, text: string): string {
  const file = join(folder, name)
  writeFileSync(file, text)
  return file
}

/** Repeats the names in a different letter case each round, as other resolvers and some stubs do. */
function questions(file: string, prefix: string, count: number, rounds = 1): string {
  const random = seededRandom(1)
  const spelled = (name: string) =>
    name.replace(/[a-z]/g, letter => (random.next() < 0.5 ? letter.toUpperCase() : letter))
  const lines = Array.from(
    { length: rounds * count },
    (_, i) => `${spelled(`${prefix}${i % count}.example.com`)} A\n`,
  )
  return written(file, lines.join(''))
}

/** Answers every name below example.com. */
function upstream(): Server {
  const zone = `$TTL 3600\n@ SOA ns hostmaster 1 7200 3600 1209600 60\n@ NS ns\nns A ${address}\n* A 192.0.2.1\n`
  const open = ['--set', 'dns.rrl.responsesPerS=0', '--set', 'dns.rrl.prefixResponsesPerS=0']
  const words = [
    'serve',
    'dns',
    `example.com=${written('zone', zone)}`,
    '--dns',
    `${address}:${upstreamPort}`,
  ]
  return {
    name: 'upstream',
    port: upstreamPort,
    command: process.execPath,
    words: [inxtPath, ...words, ...open],
  }
}

function servers(): Server[] {
  const unbound = `server:
  interface: ${address}@5412
  access-control: 127.0.0.0/8 allow
  username: ""
  chroot: ""
  directory: "${folder}"
  pidfile: "${folder}/unbound.pid"
  use-syslog: no
  num-threads: 1
  msg-cache-size: 64m
  rrset-cache-size: 128m
  do-not-query-localhost: no
  module-config: "validator iterator"
remote-control:
  control-enable: no
forward-zone:
  name: "."
  forward-addr: ${address}@${upstreamPort}
`
  const ours = ['resolver', '--listen', `${address}:5411`, '--forward', `udp://${address}:${upstreamPort}`]
  const quiet = ['--page', 'off', '--negative-trust-anchor', '.', '--cache-file', join(folder, 'cache')]
  const dnsmasq = [
    '--keep-in-foreground',
    '--conf-file=/dev/null',
    '--no-resolv',
    '--no-hosts',
    '--bind-interfaces',
  ]
  const place = [`--listen-address=${address}`, '--port=5413', `--server=${address}#${upstreamPort}`]
  return [
    { name: 'ours', port: 5411, command: process.execPath, words: [inxtPath, ...ours, ...quiet] },
    {
      name: 'unbound',
      port: 5412,
      command: 'unbound',
      words: ['-d', '-c', written('unbound.conf', unbound)],
    },
    {
      name: 'dnsmasq',
      port: 5413,
      command: 'dnsmasq',
      words: [...dnsmasq, ...place, '--cache-size=150000', '--dns-forward-max=1000', '--user=root'],
    },
  ]
}

/** An A query for n0.example.com with RD. */
const probe = Buffer.from('000101000001000000000000026e30076578616d706c6503636f6d0000010001', 'hex')

async function start(server: Server, core: number): Promise<ChildProcess> {
  const child = startOn(core, server)
  await whenAnswering(server, child, [server.port, address], probe)
  return child
}

/** Answers per second of the CPU time of `child`. */
async function ask(
  server: Server,
  child: ChildProcess,
  file: string,
  limit: readonly string[],
): Promise<number> {
  return 1e6 / (await drive({ ...server, address }, child, file, ['-c', '10', '-q', '100', ...limit])).cpuUs
}

async function measure(server: Server): Promise<Figures> {
  const child = await start(server, 0)
  try {
    const hot = join(folder, 'hot')
    await ask(server, child, hot, ['-n', '1'])
    const hotPerS = await ask(server, child, hot, ['-l', `${spanS}`])
    const coldPerS = await ask(server, child, join(folder, 'cold'), ['-n', '1'])
    return { hotPerS, coldPerS, memoryMb: residentMb(child) }
  } finally {
    await stopProcess(child)
  }
}

async function run(): Promise<void> {
  if (!isInstalled('dnsperf')) return console.log('  dnsperf is not installed (apt: dnsperf)')
  questions('hot', 'n', hotNames, spellings)
  questions('cold', 'c', coldNames)
  const source = await start(upstream(), 1)
  const figures = new Map<string, Figures>()
  try {
    for (const server of servers()) {
      if (server.name !== 'ours' && !isInstalled(server.command)) {
        console.log(`  ${server.name} is not installed`)
        continue
      }
      const found = await measure(server)
      figures.set(server.name, found)
      const [hot, cold] = [found.hotPerS, found.coldPerS].map(perS => perS.toFixed(0).padStart(8))
      const memory = `${found.memoryMb.toFixed(0)} MB after ${coldNames + hotNames} names`
      console.log(`  ${server.name.padEnd(8)}${hot} cached, ${cold} new names per CPU second, ${memory}`)
    }
  } finally {
    await stopProcess(source)
  }
  const ours = figures.get('ours')!
  for (const [name, { hotPerS, coldPerS }] of figures) {
    if (name === 'ours') continue
    const [hot, cold] = [ours.hotPerS / hotPerS, ours.coldPerS / coldPerS].map(ratio => ratio.toFixed(2))
    console.log(`  ours / ${name}: ${hot} cached, ${cold} new names`)
  }
}

try {
  await run()
} finally {
  rmSync(folder, { recursive: true, force: true })
}

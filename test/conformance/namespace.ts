// A network namespace whose loopback interface has the addresses of a small Internet, and programs that run in it.
//
// Unmodified tools can run there: root servers at the addresses that the tools have compiled in, all servers on port
// 53. A server is ready when it answers, never after a fixed time.

import { type ChildProcess, spawn } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { temporaryFolder } from '../harness/place.ts'
import { type Ran, ran, stopProcess } from '../harness/processes.ts'

export interface Namespace {
  /** `ip netns` lists this name. */
  readonly name: string
  readonly folder: string
  /** Options with which the launcher starts `inxt` in the namespace. */
  readonly launch: { readonly inside: readonly string[]; readonly cwd: string }
  /** Runs a program in the namespace until it ends. */
  run(program: string, args: readonly string[], timeoutMs?: number): Promise<Ran>
  /** Runs a program in the namespace until the stack is disposed; its output goes to `<label>.log`. */
  start(label: string, program: string, args: readonly string[]): Promise<ChildProcess>
  /** Returns the output so far of a program of `start`. */
  logOf(label: string): Promise<string>
  /** Writes a file into the folder and returns its path. */
  file(name: string, text: string): Promise<string>
}

/** Number of namespaces that this process has made; each has its own name. */
let namespaceCount = 0

export async function openNamespace(
  addresses: readonly string[],
  resolver: string,
  stack: AsyncDisposableStack,
): Promise<Namespace> {
  const name = `inxt-lab-${process.pid}-${++namespaceCount}`
  const folder = await temporaryFolder('lab', stack)
  const must = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await ran('ip', args)
    if (code !== 0) throw new Error(`ip ${args.join(' ')}: ${stderr}`)
  }
  await must('netns', 'add', name)
  stack.defer(() => must('netns', 'del', name))
  const commands = addresses.map(address => `addr add ${address}/${address.includes(':') ? 128 : 32} dev lo`)
  const batch = join(folder, 'addresses')
  await writeFile(batch, ['link set lo up', ...commands, ''].join('\n'))
  await must('-n', name, '-batch', batch)
  const resolverFile = join(folder, 'resolv.conf')
  await writeFile(resolverFile, `nameserver ${resolver}\n`)
  // `ip netns exec` gives each program a mount namespace of its own.
  const withResolver = ['sh', '-c', 'mount -n --bind "$0" /etc/resolv.conf && exec "$@"', resolverFile]
  const enter = ['netns', 'exec', name, ...withResolver]
  const logFile = (label: string): string => join(folder, `${label}.log`)
  return {
    name,
    folder,
    launch: { inside: ['ip', ...enter], cwd: folder },
    run: (program, args, timeoutMs = 60_000) =>
      ran('ip', [...enter, program, ...args], { timeoutMs, cwd: folder }),
    async start(label, program, args) {
      const words = ['-c', 'log=$1; shift; exec "$@" > "$log" 2>&1', 'sh', logFile(label), program, ...args]
      const child = spawn('ip', [...enter, 'sh', ...words], { stdio: 'ignore', cwd: folder })
      stack.defer(() => ended(child))
      return child
    },
    logOf: label => readFile(logFile(label), 'utf8'),
    async file(file, text) {
      const path = join(folder, file)
      await writeFile(path, text)
      return path
    },
  }
}

/** Ends a child process by its id, first with SIGTERM. */
async function ended(child: ChildProcess): Promise<void> {
  const timer = setTimeout(() => child.kill('SIGKILL'), 3000)
  await stopProcess(child)
  clearTimeout(timer)
}

/** Resolves when `server` answers a query for the SOA of `zone`; rejects with its log after a minute. */
export async function answers(
  namespace: Namespace,
  label: string,
  server: string,
  zone: string,
): Promise<void> {
  const endsAt = performance.now() + 60_000
  const words = [`@${server}`, '+tries=1', '+time=1', '+short', zone, 'SOA']
  while (performance.now() < endsAt) {
    const { stdout } = await namespace.run('dig', words)
    if (/^\S+ \S+ \d+ /m.test(stdout)) return
    await delay(200)
  }
  throw new Error(`${label} at ${server} does not answer for ${zone}:\n${await namespace.logOf(label)}`)
}

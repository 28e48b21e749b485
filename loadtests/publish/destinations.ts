// The two ways to get a folder onto the servers of a test bed: `inxt publish`, and rsync over ssh.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Testbed } from '../../test/bed/testbed.ts'
import { invitationFor, runInxt, startPrivateEdge } from '../../test/harness/launcher.ts'
import { outputOf, ran, startProcess } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'

export interface Site {
  readonly name: string
  readonly folder: string
}

export interface Destination {
  readonly servers: readonly ChildProcess[]
  /** Runs the command on this machine of the test bed. */
  copy(site: Site, machine: number): Promise<void>
  /** Returns what each server has at this path. */
  read(site: Site, path: string): Promise<Buffer[]>
}

interface Setup {
  readonly bed: Testbed
  readonly folder: string
  readonly stack: AsyncDisposableStack
}

const suffix = 'cdn.test'

/** Starts a private network on the first `count` machines. `profiles` is the folder for CPU profiles. */
export async function startEdges(
  { bed, folder, stack }: Setup,
  count: number,
  program: string,
  profiles: string | undefined,
): Promise<Destination> {
  const launchOf = (name: string, machine: number) => ({
    program,
    cwd: folder,
    home: join(folder, `home-${name}`),
    inside: bed.inside(machine),
    nodeFlags: profiles === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${join(profiles, name)}`],
  })
  const servers: ChildProcess[] = []
  const addEdge = async (command: string) => {
    const machine = servers.length + 1
    const edge = await startPrivateEdge(command, {
      ...launchOf(`edge-${machine}`, machine),
      address: bed.address(machine),
      data: join(folder, `edge-${machine}`),
      set: [`domains.roots=${bed.hub}`, 'edge.shutdownDelayMs=0'],
      stopSignal: profiles === undefined ? 'SIGKILL' : 'SIGTERM',
    })
    servers.push(edge.child)
    return stack.use(edge)
  }
  const run = async (args: readonly string[], machine: number): Promise<void> => {
    outputOf(await runInxt(args, launchOf('command', machine)))
  }
  const founder = await addEdge(`network create --domain ${suffix} --authority local`)
  await run(['network', 'join', await invitationFor('publisher', founder)], 1)
  while (servers.length < count) await addEdge(`edge join ${await invitationFor('edge', founder)}`)
  return {
    servers,
    copy: (site, machine) => run(['publish', site.folder, site.name], machine),
    read: (site, path) =>
      Promise.all(servers.map((_, i) => download(bed.address(i + 1), `${site.name}.${suffix}`, path))),
  }
}

async function download(address: string, host: string, path: string): Promise<Buffer> {
  const { status, body } = await loadPage({
    address,
    host,
    path: `/${path.replace(/\.html$/, '')}`,
    scheme: 'https',
    rejectUnauthorized: false,
  })
  assert.equal(status, 200, `${address} answers ${status} for ${host}/${path}`)
  return body
}

/** Starts sshd on machine 1. Neither side reads the configuration or the keys of the user. */
export async function startRsync({ bed, folder, stack }: Setup): Promise<Destination> {
  const home = join(folder, 'ssh')
  const key = join(home, 'key')
  await mkdir(home)
  await mkdir('/run/sshd', { recursive: true })
  outputOf(await ran('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]))
  const serverOptions = [
    `ListenAddress=${bed.address(1)}`,
    `AuthorizedKeysFile=${key}.pub`,
    'StrictModes=no',
    'PidFile=none',
    `SetEnv=HOME=${home}`,
  ].flatMap(option => ['-o', option])
  const sshd = stack.use(
    startProcess([
      ...bed.inside(1),
      '/usr/sbin/sshd',
      '-D',
      '-e',
      '-f',
      '/dev/null',
      '-h',
      key,
      ...serverOptions,
    ]),
  )
  await sshd.printed(/Server listening/)
  const ssh = [
    `ssh -F none -i ${key}`,
    '-o IdentityAgent=none -o BatchMode=yes',
    `-o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=${join(home, 'known-hosts')}`,
  ].join(' ')
  return {
    servers: [sshd.child],
    async copy(site, machine) {
      const target = `${bed.address(1)}:${join(home, site.name)}`
      const rsync = ['rsync', '-a', '--fsync', '-e', ssh, `${site.folder}/`, target]
      outputOf(await ran('env', [...bed.inside(machine), ...rsync]))
    },
    read: async (site, path) => [await readFile(join(home, site.name, path))],
  }
}

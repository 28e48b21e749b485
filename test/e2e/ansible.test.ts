// The Ansible role on two hosts: network namespaces, each with a sshd of its own. It installs edges, changes nothing
// in a second run, upgrades them one by one while readers lose no request, and returns to the old release if the new
// one does not start.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { chmod, mkdir, readlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { openTestbedChain, prepare, type TestbedChain, walletOf } from '../bed/network.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { inxtPath, projectRoot, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/reader.ts'
import { toolsMissing } from '../tools.ts'
import { digShort } from './tools.ts'

const size = 2
const rtts = Array.from({ length: size }, (_, i) => Array.from({ length: size }, (_, k) => (i === k ? 0 : 5)))
const ports = { dnsPort: 53, httpPort: 80, httpsPort: 0, overlayPort: 4001 }
const [addressTtlS, shutdownDelayMs] = [2, 6000]
const pageText = 'always there'
const playbook = join(projectRoot, 'deploy', 'ansible', 'playbooks', 'edges.yml')
const missing = testbedMissing() || toolsMissing('ansible-playbook', '/usr/sbin/sshd', 'dig')

describe('edges installed by Ansible', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  let folder: string
  let machines: Testbed
  let chain: TestbedChain
  let edges: readonly NetworkEdge[]

  before(async () => {
    folder = await temporaryFolder('ansible', stack)
    machines = await openTestbed(rtts)
    stack.defer(() => machines.close())
    chain = await openTestbedChain(machines, size, stack)
    edges = chain.plan.members.map(({ number, address }) => ({ number, address, pid: 0, ...ports }))
    await startHosts()
  })
  after(() => stack.disposeAsync())

  /** A sshd on each machine, and the inventory that names them. */
  async function startHosts(): Promise<void> {
    const key = join(folder, 'key')
    spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
    await mkdir('/run/sshd', { recursive: true })
    const hosts: Record<string, object> = {}
    for (const member of chain.plan.members) {
      await prepare(member, chain.plan)
      const words = ['-D', '-e', '-f', '/dev/null', '-h', key, '-o', `ListenAddress=${member.address}:22`]
      words.push('-o', `AuthorizedKeysFile=${key}.pub`, '-o', 'StrictModes=no', '-o', 'PidFile=none')
      words.push('-o', 'UsePAM=no', '-o', 'Subsystem=sftp internal-sftp')
      // Bash runs the user's .bashrc before each remote command, and that may take seconds or wait for a lock.
      words.push('-o', `SetEnv=HOME=${folder}`)
      const [program, ...inside] = machines.inside(member.number)
      spawn(program!, [...inside, '/usr/sbin/sshd', ...words], { stdio: 'ignore' })
      hosts[`edge${member.number}`] = hostVariables(member.number, member.address, key)
    }
    await writeFile(join(folder, 'inventory.json'), JSON.stringify({ edges: { hosts } }))
  }

  /** The hosts share a file system, so each has folders of its own. */
  function hostVariables(number: number, address: string, key: string): object {
    const host = join(folder, `host${number}`)
    const { members, rpc, addressesFile } = chain.plan
    return {
      ansible_host: address,
      ansible_user: 'root',
      ansible_ssh_private_key_file: key,
      ansible_ssh_common_args: '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null',
      ansible_control_path_dir: join(folder, 'connections'),
      ansible_remote_tmp: join(folder, `tmp${number}`),
      ansible_python_interpreter: '/usr/bin/python3',
      inxt_user: 'root',
      inxt_service: 'plain',
      inxt_home: join(host, 'opt'),
      inxt_config: join(host, 'etc'),
      inxt_data: join(host, 'data'),
      inxt_files: { 'operator.json': walletOf(members[number - 1]!) },
      inxt_settings: {
        'edge.address': address,
        'edge.shutdownDelayMs': shutdownDelayMs,
        'dns.port': ports.dnsPort,
        'dns.addressTtlS': addressTtlS,
        'http.port': ports.httpPort,
        'overlay.port': ports.overlayPort,
        'overlay.bootstrap': members.map(({ address }) => `${address}:${ports.overlayPort}`).join(),
        'chain.rpc': rpc,
        'chain.addresses': addressesFile,
        'chain.pollMs': 500,
        'chain.wallet': join(host, 'etc', 'operator.json'),
      },
    }
  }

  /** An archive like that of `npm run bundle`, which starts the program of this checkout. */
  async function release(version: string, start?: string): Promise<string> {
    const name = `inxt-${version}-linux-${process.arch}`
    const bin = join(folder, name, 'bin')
    await mkdir(bin, { recursive: true })
    const program = start ?? `exec ${process.execPath} ${inxtPath} "$@"`
    await writeFile(join(bin, 'inxt'), `#!/bin/sh\n${program}\n`)
    await chmod(join(bin, 'inxt'), 0o755)
    const archive = join(folder, `${name}.tar.gz`)
    spawnSync('tar', ['-czf', archive, '-C', folder, name])
    return archive
  }

  /** Runs the playbook; gives its exit code and the number of changes on each host. */
  async function play(
    archive: string,
    ...words: string[]
  ): Promise<{ code: number; changed: number[]; text: string }> {
    const options = ['-i', join(folder, 'inventory.json'), '-e', `inxt_archive=${archive}`, ...words]
    const settings = ['ANSIBLE_PIPELINING=1', 'ANSIBLE_NOCOLOR=1', `ANSIBLE_HOME=${folder}/ansible`]
    const { code, stdout, stderr } = await ran(
      'env',
      [...settings, 'ansible-playbook', ...options, playbook],
      {
        timeoutMs: 240_000,
      },
    )
    const changed = [...stdout.matchAll(/^edge\d .*\bchanged=(\d+)/gm)].map(([, count]) => Number(count))
    return { code, changed, text: stdout + stderr }
  }
  const releases = (): Promise<string[]> =>
    Promise.all(edges.map(({ number }) => readlink(join(folder, `host${number}`, 'opt', 'current'))))

  const allServe = (): Promise<true> =>
    until('all edges name each other', 120_000, async () => {
      const seen = await Promise.all(edges.map(edge => callEdge(edge, edgeApi.status)))
      return seen.every(({ serving }) => serving.length === size) || undefined
    })

  test('the role installs edges that serve, and a second run changes nothing', async () => {
    const archive = await release('1.0.0')
    const first = await play(archive, '-e', 'inxt_serial=100%')
    assert.equal(first.code, 0, first.text)
    await allServe()
    for (const words of [[], ['--check']]) {
      const again = await play(archive, '--limit', 'edge1', ...words)
      assert.deepEqual([again.code, again.changed], [0, [0]], again.text)
    }
  })

  test('a rolling upgrade loses no request', async t => {
    const site = join(folder, 'site')
    await mkdir(site)
    await writeFile(join(site, 'index.html'), pageText)
    const { rpc, addressesFile, members } = chain.plan
    const walletFile = walletOf(members[0]!)
    const network = {
      version: 1,
      suffix: 'inxt',
      rpc,
      addressesFile,
      walletFile,
      edges,
      chainPid: 0,
    } as Network
    await publishFolder({ folder: site, name: 'upgraded', network })
    await until('every edge holds the site', 60_000, async () => {
      const bodies = await Promise.all(edges.map(edge => fetchSite(edge, 'upgraded.inxt', '/')))
      return bodies.every(({ status }) => status === 200) ? true : undefined
    })

    const reading = new AbortController()
    const readers = Promise.all([1, 2, 3, 4].map(() => read(edges, reading.signal)))
    const upgraded = await play(await release('1.1.0'))
    reading.abort()
    const results = (await readers).flat()
    assert.equal(upgraded.code, 0, upgraded.text)
    assert.deepEqual(
      results.filter(result => result !== pageText),
      [],
    )
    assert.ok(results.length > 0)
    t.diagnostic(`${results.length} requests`)
    for (const release of await releases()) assert.match(release, /inxt-1\.1\.0/)
  })

  test('a release that does not start is replaced by the previous one, and stops the play', async () => {
    const { code, text } = await play(await release('2.0.0', 'exit 1'), '-e', 'inxt_ready_timeout=10')
    assert.notEqual(code, 0)
    assert.match(text, /The previous release runs again/)
    for (const release of await releases()) assert.match(release, /inxt-1\.1\.0/)
    await allServe()
  })
})

/** Reads the site as a resolver and a browser do, until the signal; gives each body or what went wrong. */
async function read(edges: readonly NetworkEdge[], signal: AbortSignal): Promise<string[]> {
  const results: string[] = []
  let addresses: string[] = []
  let expiresAt = 0
  while (!signal.aborted) {
    if (performance.now() >= expiresAt) {
      addresses = await resolve(edges)
      expiresAt = performance.now() + addressTtlS * 1000
    }
    const result = await fetchFromAny(edges, addresses)
    // On a busy machine a client can use an answer long after it has expired. No edge can serve that client.
    const isLate = performance.now() > expiresAt + shutdownDelayMs / 2
    if (result === pageText || !isLate) results.push(result)
    await delay(50)
  }
  return results
}

/** The addresses that the first answering name server gives. */
function resolve(edges: readonly NetworkEdge[]): Promise<string[]> {
  return until('a name server answers', 60_000, async () => {
    for (const edge of edges) {
      const addresses = await digShort(edge.address, edge.dnsPort, 'upgraded.inxt')
      if (addresses.length > 0 && addresses.every(address => /^[\d.]+$/.test(address))) return addresses
    }
    return undefined
  })
}

/** Tries the next address only if no connection is accepted. */
async function fetchFromAny(edges: readonly NetworkEdge[], addresses: readonly string[]): Promise<string> {
  for (const address of addresses) {
    const edge = edges.find(edge => edge.address === address)!
    try {
      const { status, body } = await fetchSite(edge, 'upgraded.inxt', '/')
      return status === 200 ? body.toString() : `status ${status} from ${address}`
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED')
        return `${address}: ${(error as Error).message}`
    }
  }
  return `no edge of ${addresses.join() || 'none'} accepts a connection`
}

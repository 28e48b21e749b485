// The private network of an application: a bridge in the namespace of its pod, and an address for each service.
//
// As in Compose, two services can then listen at the same port. The network has no link to the machine. Its namespaces
// and links end with their processes.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:fs'
import { chmod, chown, mkdir, open } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../../base/fault.ts'
import { isInstalled } from '../io/run-tool.ts'
import { dockerResolverRules, localRoute, outgoingRules } from '../outgoing-rules.ts'
import { podAddresses } from '../pod-addresses.ts'
import { removeTree } from './container-layers.ts'
import type { PodNetwork } from './container-operations.ts'
import { identify, type KnownProcess } from './container-process.ts'
import { forwarderUser } from './container-users.ts'

const forwarderProgram = fileURLToPath(new URL('../io/port-forwarder.ts', import.meta.url))
const forwarderStartMs = 30_000
const { bridge, subnet } = podAddresses

/** Without nft, outgoing connections are refused at once. Fault app/failed. */
export async function createBridge(podPid: number): Promise<void> {
  await configure(podPid, [
    'link add services address 02:00:00:00:00:01 type bridge',
    `address add ${bridge}/24 dev services`,
    'link set services up',
    localRoute,
  ])
  if (isInstalled('nft')) await configure(podPid, [outgoingRules(subnet)], ['nft', '-f', '-'])
}

/** Addresses that are no longer used may stay. Fault app/failed. */
export async function configureBridge(podPid: number, { addresses }: PodNetwork): Promise<void> {
  if (addresses.length > 0)
    await configure(
      podPid,
      addresses.map(address => `address replace ${address}/24 dev services`),
    )
}

/** Writes `hosts` and `resolv.conf` in place, because running containers have them mounted. */
export async function writeNetworkFiles(folder: string, { hosts }: PodNetwork): Promise<void> {
  const lines = hosts.map(({ address, names }) => `${address} ${names.join(' ')}\n`)
  const files = {
    hosts: ['127.0.0.1 localhost\n', ...lines].join(''),
    'resolv.conf': `nameserver ${bridge}\n`,
  }
  for (const [name, text] of Object.entries(files)) {
    await using file = await open(join(folder, name), constants.O_WRONLY | constants.O_CREAT)
    await file.chmod(0o644)
    await file.writeFile(text)
    await file.truncate(Buffer.byteLength(text))
  }
}

/**
 * Connects a container whose program has not started yet. With `spare`, others reach it only at that address. It still
 * has the service's address for itself, because programs such as Next.js listen at their host name. Fault app/failed.
 */
export async function connectService(
  podPid: number,
  pid: number,
  slot: number,
  spare?: number,
): Promise<void> {
  const service = podAddresses.service(slot)
  const own = spare === undefined ? service : podAddresses.spare(spare)
  await configure(podPid, [
    `link add to${pid} type veth peer name eth0 address ${macOf(own)} netns ${pid}`,
    `link set to${pid} master services up`,
  ])
  await configure(pid, [
    `address add ${own}/24 dev eth0`,
    'link set eth0 up',
    `route add default via ${bridge}`,
    ...(own === service ? [] : [`address add ${service}/32 dev lo`]),
  ])
  const rules = [dockerResolverRules(own, bridge)]
  if (own !== service)
    rules.push(
      'add table ip spare',
      'add chain ip spare arrive { type nat hook prerouting priority -100; }',
      `add rule ip spare arrive ip daddr ${own} dnat to ${service}`,
    )
  if (isInstalled('nft')) await configure(pid, rules, ['nft', '-f', '-'])
}

/** Makes a container reachable at `address`. Connections from its spare address stay open. Fault app/failed. */
export function takeAddress(pid: number, address: string): Promise<void> {
  return configure(pid, [`address replace ${address}/24 dev eth0`, `link set eth0 address ${macOf(address)}`])
}

/** Other containers cache the MAC address, so it must be the same after a restart, and in every release. */
function macOf(address: string): string {
  return `02:00:00:00:01:${(Number(address.split('.')[3]) - 2).toString(16).padStart(2, '0')}`
}

/**
 * Starts a forwarder that outlives this process. It makes its sockets in `folder` for the group of the edge. It loads
 * its code as root, because its own user may be unable to read the program. Fault app/failed.
 */
export async function startForwarder(podPid: number, folder: string, group: number): Promise<KnownProcess> {
  await removeTree(folder)
  await mkdir(folder)
  await chown(folder, forwarderUser, group)
  await chmod(folder, 0o2750)
  const program = ['setpriv', '--no-new-privs', process.execPath, forwarderProgram, `${forwarderUser}`]
  const child = spawn('nsenter', [`--net=/proc/${podPid}/ns/net`, ...program], {
    cwd: folder,
    env: { PATH: process.env['PATH'] },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let text = ''
  child.stderr.on('data', chunk => (text = `${text}${chunk}`.slice(-2000)))
  const timer = setTimeout(() => child.kill('SIGKILL'), forwarderStartMs)
  await Promise.race([once(child.stdout, 'data'), once(child, 'close')]).finally(() => clearTimeout(timer))
  child.stdout.destroy()
  child.stderr.destroy()
  child.unref()
  const started = identify(child.pid!)
  if (started !== undefined) return started
  throw new Fault('app/failed', `the network of the application cannot be entered: ${text.trim()}`)
}

function configure(pid: number, commands: readonly string[], program = ['ip', '-batch', '-']): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = execFile('nsenter', [`--net=/proc/${pid}/ns/net`, ...program], (error, _, text) => {
      if (error === null) return resolve()
      reject(new Fault('app/failed', `the network of the application cannot be set up: ${text.trim()}`))
    })
    child.stdin!.on('error', () => {}).end(`${commands.join('\n')}\n`)
  })
}

// The private network of an application: a bridge in the namespace of its pod, and an address for each service.
//
// As in Compose, two services can then listen at the same port. The network has no link to the machine. Its namespaces
// and links end with their processes.

import { execFile } from 'node:child_process'
import { Fault } from '../../../base/fault.ts'

/** RFC 5737 reserves this range for examples, so no program means a real host by it. */
const prefix = '192.0.2.'
export const bridgeAddress = `${prefix}1`

export function serviceAddress(index: number): string {
  return `${prefix}${index + 2}`
}

/** Each link to something outside the application (links.ts) has one of these addresses. */
export function linkAddress(index: number): string {
  return `${prefix}${index + 100}`
}

/** Fault app/failed. */
export function createBridge(podPid: number, linkAddresses: Iterable<string>): Promise<void> {
  return configure(podPid, [
    'link add services address 02:00:00:00:00:01 type bridge',
    ...[bridgeAddress, ...linkAddresses].map(address => `address add ${address}/24 dev services`),
    'link set services up',
  ])
}

/** Connects a container whose program has not started yet. Fault app/failed. */
export async function connectService(podPid: number, pid: number, index: number): Promise<void> {
  // The others remember this address, so it must be the same after a restart.
  const hardware = `02:00:00:00:01:0${index}`
  await configure(podPid, [
    `link add to${pid} type veth peer name eth0 address ${hardware} netns ${pid}`,
    `link set to${pid} master services up`,
  ])
  await configure(pid, [`address add ${serviceAddress(index)}/24 dev eth0`, 'link set eth0 up'])
}

function configure(pid: number, commands: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      'nsenter',
      [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'],
      (error, _, text) => {
        if (error === null) return resolve()
        reject(new Fault('app/failed', `the network of the application cannot be set up: ${text.trim()}`))
      },
    )
    child.stdin!.on('error', () => {}).end(`${commands.join('\n')}\n`)
  })
}

// Keeps the HTTP and DNS ports open through a crash or a restart, in the descriptor store of systemd
// (docs/design/operation.md).
//
// The store is empty while an edge starts. So a start that fails closes the ports, as `systemctl stop` does.

import { closeSync, existsSync, fstatSync, readdirSync } from 'node:fs'
import { getSystemErrorName } from 'node:util'
import { realClock } from '../../base/io/clock.ts'
import {
  closeInheritedSockets,
  inheritSockets,
  type OpenSocket,
  onListenerChange,
} from '../../base/io/inherited-sockets.ts'
import type { Log } from '../../base/io/log.ts'
import { addOnHint } from '../../base/io/native-addon.ts'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import type { Settings } from '../../config/all-settings.ts'
import { emptyDescriptorStore } from './systemd.ts'

const storedName = 'listener'
/** SD_LISTEN_FDS_START of sd_listen_fds(3). */
const firstDescriptor = 3
/** After this time, a refusal serves clients better than silence: they try another address. */
const waitMsMax = 15_000
const portSettings = ['dns.port', 'dns.tlsPort', 'dns.httpsPort', 'http.port', 'http.tlsPort'] as const

type Ports = Pick<Settings, (typeof portSettings)[number]>

function listenerAt(descriptor: number): OpenSocket | undefined {
  const [transport, address, port, sharing] = nativeTcp()?.describeListener(descriptor)?.split(' ') ?? []
  if (address === undefined || port === '0') return undefined
  return {
    descriptor,
    transport: transport as OpenSocket['transport'],
    address,
    port: Number(port),
    isShared: sharing === 'shared',
  }
}

/** Returns the sockets of all threads at the HTTP and DNS ports. */
export function ownListeners(settings: Ports): OpenSocket[] {
  return readdirSync('/proc/self/fd')
    .flatMap(name => listenerAt(Number(name)) ?? [])
    .filter(({ port }) => portSettings.some(name => settings[name] === port))
}

/**
 * Keeps the store equal to the listeners: a stored socket whose thread has ended would still get its share of clients.
 * Call the returned function before the listeners close. A unit without FileDescriptorStoreMax drops the sockets.
 */
export function holdSockets(settings: Ports, log: Pick<Log, 'warn'>): (isLastEdge: boolean) => void {
  const path = process.env['NOTIFY_SOCKET']
  if (path === undefined) return () => {}
  storeListeners(path, settings, log)
  const stopFollowing = onListenerChange(() => {
    emptyDescriptorStore(storedName)
    storeListeners(path, settings, log)
  })
  return isLastEdge => {
    stopFollowing()
    // Long responses delay the exit. Only the visitors of the last edge have nowhere else to go meanwhile.
    if (!isLastEdge) realClock.after(waitMsMax, () => emptyDescriptorStore(storedName))
  }
}

function storeListeners(path: string, settings: Ports, log: Pick<Log, 'warn'>): void {
  const refused = 'visitors will be refused while the edge restarts'
  const native = nativeTcp()
  if (native === undefined) {
    log.warn({ hint: addOnHint }, `the TCP add-on is missing: ${refused}`)
    return
  }
  for (const { descriptor } of ownListeners(settings)) {
    const error = native.sendDescriptor(path, `FDSTORE=1\nFDPOLL=0\nFDNAME=${storedName}`, descriptor)
    if (error === 0) continue
    log.warn({ what: getSystemErrorName(-error) }, `systemd did not accept the sockets: ${refused}`)
    return
  }
}

/** Offers the held sockets to the listeners. Returns the function that closes those that none has taken. */
export function receiveSockets(): () => void {
  const { LISTEN_PID: pid, LISTEN_FDNAMES: names = '' } = process.env
  for (const name of ['LISTEN_PID', 'LISTEN_FDS', 'LISTEN_FDNAMES']) delete process.env[name]
  const descriptors = names
    .split(':')
    .flatMap((name, at) => (name === storedName ? firstDescriptor + at : []))
  if (descriptors.length === 0) return () => {}
  emptyDescriptorStore(storedName)
  for (const descriptor of pid === `${process.pid}` ? descriptors : []) {
    const socket = listenerAt(descriptor)
    if (socket !== undefined) inheritSockets([socket])
    // After the launcher has become another Node.js, these numbers belong to the event loop.
    else if (existsSync(`/proc/self/fd/${descriptor}`) && fstatSync(descriptor).isSocket())
      closeSync(descriptor)
  }
  const cancel = realClock.after(waitMsMax, () => closeInheritedSockets())
  return () => {
    cancel()
    closeInheritedSockets()
  }
}

// Keeps the HTTP and DNS ports open during a restart, in the descriptor store of systemd (decision 0055).
//
// The store holds the sockets only between two processes. So a start that fails closes them, as `systemctl stop` does.

import { closeSync, existsSync, fstatSync, readdirSync } from 'node:fs'
import { getSystemErrorName } from 'node:util'
import { realClock } from '../../base/io/clock.ts'
import { closeInheritedSockets, inheritSockets, type OpenSocket } from '../../base/io/inherited-sockets.ts'
import type { Log } from '../../base/io/log.ts'
import { addOnHint } from '../../base/io/native-addon.ts'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import type { Settings } from '../../config/all-settings.ts'
import { emptyDescriptorStore } from './systemd.ts'

const storedName = 'listener'
/** SD_LISTEN_FDS_START of sd_listen_fds(3). */
const firstDescriptor = 3
/** Clients have given up by then, and a refusal tells them more than silence. */
const startMsMax = 60_000
const portSettings = ['dns.port', 'dns.tlsPort', 'dns.httpsPort', 'http.port', 'http.tlsPort'] as const

type Ports = Pick<Settings, (typeof portSettings)[number]>

function listenerAt(descriptor: number, settings: Ports): OpenSocket | undefined {
  const [transport, address, port, sharing] = nativeTcp()?.describeListener(descriptor)?.split(' ') ?? []
  if (address === undefined || port === '0') return undefined
  if (!portSettings.some(name => settings[name] === Number(port))) return undefined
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
  return readdirSync('/proc/self/fd').flatMap(name => listenerAt(Number(name), settings) ?? [])
}

/** Call it before the listeners close. A unit without FileDescriptorStoreMax drops the sockets. */
export function holdSockets(settings: Ports, log: Pick<Log, 'warn'>): void {
  const path = process.env['NOTIFY_SOCKET']
  if (path === undefined) return
  const refused = 'visitors are refused until the edge has started again'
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
export function receiveSockets(settings: Ports): () => void {
  // An upgrade may replace the file of the add-on before this process stops.
  if (process.env['NOTIFY_SOCKET'] !== undefined) nativeTcp()
  const { LISTEN_PID: pid, LISTEN_FDNAMES: names = '' } = process.env
  for (const name of ['LISTEN_PID', 'LISTEN_FDS', 'LISTEN_FDNAMES']) delete process.env[name]
  const descriptors = names
    .split(':')
    .flatMap((name, at) => (name === storedName ? firstDescriptor + at : []))
  if (descriptors.length === 0) return () => {}
  emptyDescriptorStore(storedName)
  for (const descriptor of pid === `${process.pid}` ? descriptors : []) {
    const socket = listenerAt(descriptor, settings)
    if (socket !== undefined) inheritSockets([socket])
    // After the launcher has become another Node.js, these numbers belong to the event loop.
    else if (existsSync(`/proc/self/fd/${descriptor}`) && fstatSync(descriptor).isSocket())
      closeSync(descriptor)
  }
  const cancel = realClock.after(startMsMax, () => closeInheritedSockets())
  return () => {
    cancel()
    closeInheritedSockets()
  }
}

// Reports the state of a service to systemd (sd_notify). Node.js has no datagrams over UNIX sockets, so the program
// systemd-notify sends the message.

import { spawn, spawnSync } from 'node:child_process'
import { nativeTcp } from '../../base/io/native-tcp.ts'

/** A pause of the thread is tolerated for nine tenths of the watchdog's limit. */
const feedsPerLimit = 10

/** Send `ready` when the service answers, and `stopping` when it accepts no more work. Does nothing without systemd. */
export function notifySystemd(state: 'ready' | 'stopping'): void {
  if (process.env['NOTIFY_SOCKET'] !== undefined) spawnNotify(`${state.toUpperCase()}=1`)
}

/** Tells systemd from now on that the main thread runs, if the unit has `WatchdogSec`. */
export function feedWatchdog(env = process.env): void {
  const [path, limitMs] = [env['NOTIFY_SOCKET'], Number(env['WATCHDOG_USEC']) / 1000]
  if (path === undefined || !(limitMs > 0)) return
  // Spawning a program pauses the thread, so the add-on sends the message where it exists.
  const feed = () => nativeTcp()?.sendDescriptor(path, 'WATCHDOG=1', -1) ?? spawnNotify('WATCHDOG=1')
  setInterval(feed, limitMs / feedsPerLimit).unref()
}

function spawnNotify(message: string): void {
  const notify = spawn('systemd-notify', [message], { stdio: 'ignore' })
  notify.on('error', () => {}) // The service works without it; systemd reports the missing message.
  notify.unref()
}

/** Returns when systemd has closed its copies of the descriptors with this name. */
export function emptyDescriptorStore(name: string): void {
  spawnSync('systemd-notify', ['FDSTOREREMOVE=1', `FDNAME=${name}`], { stdio: 'ignore', timeout: 10_000 })
}

// Reports the state of a service to systemd (sd_notify). Node.js has no datagrams over UNIX sockets, so the program
// systemd-notify sends the message.

import { spawn, spawnSync } from 'node:child_process'

/** Send `ready` when the service answers, and `stopping` when it accepts no more work. Does nothing without systemd. */
export function notifySystemd(state: 'ready' | 'stopping'): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return
  const notify = spawn('systemd-notify', [`${state.toUpperCase()}=1`], { stdio: 'ignore' })
  notify.on('error', () => {}) // The service works without it; systemd reports the missing message.
  notify.unref()
}

/** Returns when systemd has closed its copies of the descriptors with this name. */
export function emptyDescriptorStore(name: string): void {
  spawnSync('systemd-notify', ['FDSTOREREMOVE=1', `FDNAME=${name}`], { stdio: 'ignore', timeout: 10_000 })
}

// Signals that end a server, and SIGHUP, which has two meanings: a server in a terminal ends with its terminal; one
// that runs as a service reads its files again.

import { isatty } from 'node:tty'

/** Checked at startup, because a closed terminal no longer counts as a TTY. */
const hasTerminal = [0, 1, 2].some(isatty)

/** Resolves with the reason to stop: a signal, or the end of the parent process (its IPC channel closes). */
export function shutdownSignal(): Promise<string> {
  return new Promise(resolve => {
    const signals = ['SIGINT', 'SIGTERM', ...(hasTerminal ? (['SIGHUP'] as const) : [])] as const
    for (const signal of signals) process.on(signal, () => resolve(signal))
    if (process.channel) process.once('disconnect', () => resolve('the parent process exited'))
  })
}

/** Calls `reload` at each SIGHUP of a service. Returns the function that ends this. */
export function onReloadSignal(reload: () => void): () => void {
  if (hasTerminal) return () => {}
  process.on('SIGHUP', reload)
  return () => void process.off('SIGHUP', reload)
}

// Visits with Debian's Firefox. Its remote control listens only on loopback, so a process on the visitor's machine
// drives it (firefox-driver.ts).

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hostOf, machineOf, type Setup, serverNames } from './machines.ts'
import { sites } from './sites.ts'
import type { Target, Visit } from './visitor.ts'

export interface Firefox {
  readonly version: string
  visit(target: Target): Promise<Visit>
}

export async function startFirefox({ bed, folder, stack }: Setup): Promise<Firefox> {
  const hosts = join(folder, 'hosts')
  const lines = serverNames.flatMap(server =>
    Object.keys(sites).map(site => `${bed.address(machineOf(server))} ${hostOf(site, server)}`),
  )
  writeFileSync(hosts, ['127.0.0.1 localhost', ...lines, ''].join('\n'))
  const command = [
    ...bed.inside(machineOf('visitor')),
    ...['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts],
    ...[process.execPath, join(import.meta.dirname, 'firefox-driver.ts')],
  ]
  const driver = spawn('env', command, {
    env: { PATH: process.env['PATH']!, HOME: folder },
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
  })
  const exited = once(driver, 'exit')
  stack.defer(async () => {
    if (driver.connected) driver.disconnect()
    await exited
  })
  async function reply<T>(): Promise<T> {
    const message = await Promise.race([once(driver, 'message'), exited.then(() => undefined)])
    if (message === undefined) throw new Error("Firefox's driver has ended with the error above.")
    return message[0]
  }
  return {
    version: await reply<string>(),
    visit(target) {
      driver.send(target)
      return reply<Visit>()
    },
  }
}

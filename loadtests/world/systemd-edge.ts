// An edge that runs as the shipped service, under a real systemd. Its machine sees this checkout as /shared.

import assert from 'node:assert/strict'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot } from '../../test/harness/processes.ts'
import { bootMachine } from '../../test/platforms/container.ts'
import type { Host, World } from './world.ts'

export interface ServiceEdge {
  /** Output of `inxt edge join`. */
  readonly output: string
  crash(): void
}

export async function joinAsService(
  world: World,
  host: Host,
  invitation: string,
  settings: readonly string[],
): Promise<ServiceEdge> {
  const network = world.bed.inside(host.machine).at(-1)!
  const machine = world.stack.use(await bootMachine(host.folder, projectRoot, { network }))
  // The machine has a /usr/local of its own.
  const node = '/opt/node'
  cpSync(process.execPath, join(host.folder, node))
  const options = [
    `--address ${host.address} --listen ${host.address}`,
    ...settings.map(one => `--set '${one}'`),
  ]
  const built = `INXT_BUILT=${process.env['INXT_BUILT']}`
  await machine.run(`systemctl set-environment ${built}`)
  await machine.run(`echo nameserver ${world.outside.resolver} >/etc/resolv.conf`)
  const output = await machine.run(
    `${built} ${node} cli/inxt.mjs edge join ${invitation} ${options.join(' ')} 2>&1`,
  )
  world.logs.set(`${host.role}-${host.city}.log`, () =>
    machine.run('journalctl -o short-iso-precise -u inxt-edge'),
  )
  // A command in the machine would take so long that visits begin between the start of the fault and the crash.
  const innerPid = (await machine.run('systemctl show --value -p MainPID inxt-edge')).trim()
  const isEdge = (pid: number): boolean =>
    new RegExp(`^NSpid:.*\\d\\t${innerPid}$`, 'm').test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  const pid = world.bed.processes(host.machine).find(isEdge) ?? assert.fail('the edge has no process')
  return { output, crash: () => process.kill(pid, 'SIGKILL') }
}

// An edge that runs as the shipped service, under a real systemd. Its machine sees this checkout as /shared.

import { projectRoot } from '../../test/harness/processes.ts'
import { bootMachine } from '../../test/platforms/container.ts'
import type { Host, World } from './world.ts'

export interface ServiceEdge {
  /** Output of `inxt edge join`. */
  readonly output: string
  crash(): Promise<void>
}

export async function joinAsService(
  world: World,
  host: Host,
  invitation: string,
  settings: readonly string[],
): Promise<ServiceEdge> {
  const network = world.bed.inside(host.machine).at(-1)!
  const machine = world.stack.use(await bootMachine(host.folder, projectRoot, { network }))
  const node = process.execPath.replace(projectRoot, '/shared')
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
  return {
    output,
    crash: async () => void (await machine.run('systemctl kill --kill-whom=main -s KILL inxt-edge')),
  }
}

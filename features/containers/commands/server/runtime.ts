// `inxt edge runtime`: the process of inxt-hosting.service.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { hostingHint } from '../../../../cli/commands/edge/settings-file.ts'
import { succeeds } from '../../../../cli/commands/edge/systemd-service.ts'
import { service } from '../../../../client/server/usual-paths.ts'
import { notifySystemd } from '../../../../daemon/io/systemd.ts'
import { ownerFile, serviceFolder, socketOf } from '../../../../services/io/hosting-places.ts'
import { isServed } from '../../service/privileged/open-runtime.ts'
import { RuntimeProcess } from '../../service/privileged/run-runtime.ts'
import { claimServiceFolder } from './hosting-service.ts'

export async function edgeRuntime({ endAll }: { endAll: boolean }): Promise<void> {
  if (process.getuid?.() !== 0 || !succeeds('getent', 'group', service.user))
    throw new Fault('config/invalid', `the hosting runtime needs root and the group ${service.user}`, {
      hint: hostingHint,
    })
  if (await isServed(socketOf(serviceFolder)))
    throw new Fault('state/locked', 'the hosting runtime is running', {
      hint: 'Run `sudo systemctl stop inxt-edge` first, which stops both.',
    })
  const runtime = await RuntimeProcess.open(serviceFolder, service.user)
  if (endAll) await runtime.endAllAndExit()
  // A unit installed by hand has no owner file, which backups need to find the volumes. Assume the default edge.
  if (!existsSync(ownerFile)) await claimServiceFolder(join(service.data, 'hosting'))
  await runtime.serve()
  notifySystemd('ready')
  // The container runtimes of Podman would report to systemd too.
  delete process.env['NOTIFY_SOCKET']
}

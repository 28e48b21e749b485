// Tells the operator of applications that need a person: failed services and updates, and disks that fill up.

import type { LimitUse } from '../../../base/limits/limit-monitor.ts'
import type { Host } from '../../../services/host.ts'
import type { DiskUse } from '../api.ts'
import type { Reconciler } from './reconciler.ts'

const lookMs = 10_000
const setting = 'hosting.volumeBytesMax'
const hint = `Delete files of the application, raise ${setting}, or free space on the server's disk.`

export function watchApplications(host: Host, reconciler: Reconciler): void {
  host.limits.watch(() =>
    reconciler
      .allRunning()
      .flatMap(({ name, instance }) => [
        ...limitUse(setting, name, instance.volumeUse),
        ...limitUse(`${setting} outside volumes`, name, instance.layerUse),
      ]),
  )
  // The applications of an open network belong to other people.
  if (!host.isPrivateNetwork) return
  let before = new Set<string>()
  host.every(lookMs, 'looking for failed applications', async () => {
    const failures = reconciler.knownNames().flatMap(name => {
      const { why, failedRoot } = reconciler.answer(name)
      // A standby machine also has reasons not to run an application.
      if (why === '' || (failedRoot ?? reconciler.running(name)) === undefined) return []
      return { subject: name, cause: `in ${name}, ${why}` }
    })
    // A failure seen by only one check is treated as a restart.
    const lasting = failures.filter(({ subject }) => before.has(subject))
    const name = lasting.length === 1 ? lasting[0]!.subject : 'NAME'
    const hint = `\`inxt app status ${name}\` shows the services, and \`inxt app logs ${name}\` their output.`
    host.setProblem(
      'application',
      lasting.map(failure => ({ ...failure, hint })),
    )
    before = new Set(failures.map(({ subject }) => subject))
  })
}

function limitUse(name: string, site: string, use: DiskUse | undefined): LimitUse[] {
  return use === undefined
    ? []
    : [{ name, site, hint, used: use.usedBytes, max: use.bytesMax, unit: 'bytes' }]
}

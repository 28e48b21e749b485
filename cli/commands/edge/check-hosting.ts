// Shows whether this machine runs applications, for `inxt doctor`.

import { withoutFault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { type CheckResult, ok, warning } from '../../../client/check-result.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { isInstalled } from '../../../services/hosting/io/run-tool.ts'
import { isServed } from '../../../services/hosting/privileged/open-runtime.ts'
import { runtimeFolderOf, serviceFolder, socketOf } from '../../../services/hosting/privileged/places.ts'
import { ownOffer, refusalOf, volumesHint } from './hosting-offer.ts'
import { hostingHint } from './settings-file.ts'

const name = 'applications'

/** `ownFolder` is `hosting` in the data folder. */
export async function checkHosting(
  settings: Settings,
  ownFolder: string,
  isRunning: boolean,
): Promise<CheckResult> {
  if (settings['hosting.run'] === 'off') return ok(name, 'switched off by hosting.run')
  if (settings['hosting.engine'] === 'kubernetes') {
    const { checkCluster } = await import('../../../services/hosting/io/check-cluster.ts')
    const { what, isGood } = await checkCluster(settings)
    return isGood
      ? ok(name, what)
      : warning(name, what, 'Follow docs/operating/kubernetes.md, or set hosting.run to off.')
  }
  if (!isRunning)
    return isInstalled('podman')
      ? ok(name, 'Podman is installed; the edge tries it at its start')
      : warning(name, 'do not run: podman is not installed', hostingHint)
  const refusal = await refusalOf(settings).catch(withoutFault)
  if (refusal !== undefined) return warning(name, printableText(refusal), hostingHint)
  if ((await runtimeFolderOf(ownFolder)) === serviceFolder && !(await isServed(socketOf(serviceFolder))))
    return warning(name, 'the service inxt-hosting does not run', hostingHint)
  if ((await ownOffer(settings))?.diskBytes === 0)
    return warning(name, 'those with volumes are refused', volumesHint)
  return ok(name, 'run in containers, with volumes and quotas')
}

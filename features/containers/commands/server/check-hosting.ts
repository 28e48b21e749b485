// Shows whether this machine runs applications, for `inxt doctor`.

import { Fault, withoutFault } from '../../../../base/fault.ts'
import { printableText } from '../../../../base/text/printable-text.ts'
import { hostingHint } from '../../../../cli/commands/edge/settings-file.ts'
import { type CheckResult, notChecked, ok, warning } from '../../../../client/checks/check-result.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { runtimeFolderOf, serviceFolder, socketOf } from '../../../../services/io/hosting-places.ts'
import { isInstalled } from '../../service/io/run-tool.ts'
import { podmanProblem } from '../../service/privileged/container-podman.ts'
import { isServed, tryRuntime } from '../../service/privileged/open-runtime.ts'
import { ownOffer, refusalOf, volumesHint } from './hosting-offer.ts'

const name = 'applications'
const podmanHint = 'Use Debian 12, Ubuntu 24.04 or a later system, or run this server without applications.'

/** Fault tool/missing. */
export async function requireRecentPodman(): Promise<void> {
  const problem = await podmanProblem()
  if (problem !== undefined) throw new Fault('tool/missing', problem, { hint: podmanHint })
}

/** `ownFolder` is `hosting` in the data folder. */
export async function checkHosting(
  settings: Settings,
  ownFolder: string,
  isRunning: boolean,
  askForRefusal = refusalOf,
): Promise<CheckResult> {
  if (settings['hosting.run'] === 'off') return ok(name, 'switched off by hosting.run')
  if (settings['hosting.engine'] === 'kubernetes') {
    const { checkCluster } = await import('../../service/io/check-cluster.ts')
    const { what, isGood } = await checkCluster(settings)
    return isGood
      ? ok(name, what)
      : warning(name, what, 'Follow docs/features/container-hosts.md, or set hosting.run to off.')
  }
  const tooOld = await podmanProblem()
  if (tooOld !== undefined) return warning(name, tooOld, podmanHint)
  if (!isRunning)
    return isInstalled('podman')
      ? ok(name, 'Podman is installed; the edge tests it at startup')
      : warning(name, 'do not run: podman is not installed', hostingHint)
  const refusal = await askForRefusal(settings).catch(error => withoutFault(error) ?? null)
  if (refusal === null) return notChecked(name, 'the edge does not say whether it accepts them')
  if (refusal !== undefined) return warning(name, printableText(refusal), hostingHint)
  if ((await runtimeFolderOf(ownFolder)) === serviceFolder && !(await isServed(socketOf(serviceFolder))))
    return warning(name, 'the service inxt-hosting is not running', hostingHint)
  const isRoot = process.getuid?.() === 0
  const failure = isRoot && (await tryRuntime(ownFolder).catch((fault: Fault) => fault))
  if (failure) return warning(name, printableText(failure.message), failure.hint)
  if ((await ownOffer(settings))?.diskBytes === 0)
    return warning(name, 'those with volumes are refused', volumesHint)
  if (!isRoot) return ok(name, 'are accepted; `sudo inxt doctor` also runs a test container')
  return ok(name, 'run in containers, with volumes and quotas; a test container answered')
}

// Workers get secrets and the keys of guarded files from the main thread.

import { realClock } from '../../../base/io/clock.ts'
import { type Epoch, type Leased, LeasedAnswers } from '../../../base/io/threads/leased-answers.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { PrivateEntry } from '../../../content/private-files.ts'
import type { Content } from '../../../edge/dependencies.ts'
import type { SecretValues } from '../../function-files/options-file.ts'
import { type ListGuarded, withGuardedFiles } from '../guarded-files.ts'
import type { CachedSecrets } from '../site-secrets.ts'

const sitesMax = 1000
const toMain = {
  epoch: topic<undefined, Epoch>('secrets.epoch'),
  values: topic<string, Leased<SecretValues>>('secrets.values'),
  guardedFiles: topic<string, readonly PrivateEntry[]>('secrets.guardedFiles'),
}

export function shareSecrets(group: ThreadGroup, secrets: CachedSecrets, guardedOf?: ListGuarded): void {
  group.handle(toMain.epoch, () => secrets.epoch)
  group.handle(toMain.values, async label => ({
    value: await secrets.of(label),
    validMs: secrets.freshForMs(label),
  }))
  if (guardedOf) group.handle(toMain.guardedFiles, (root, { signal }) => guardedOf(root, signal))
}

export async function openWorkerSecrets(link: Link) {
  const secrets = new LeasedAnswers({
    epoch: await link.call(toMain.epoch, undefined),
    entriesMax: sitesMax,
    now: realClock.now,
    ask: label => link.call(toMain.values, label),
  })
  return {
    secretsOf: (label: string) => secrets.get(label),
    withGuardedFiles: (content: Content) =>
      withGuardedFiles(content, (root, signal) => link.call(toMain.guardedFiles, root, { signal })),
  }
}

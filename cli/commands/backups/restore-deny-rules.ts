// Brings the deny rules from the partner's lists into an unpacked backup (docs/decisions/0117).

import { join } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { isUrl, openListDownloads } from '../../../base/io/download-lists.ts'
import { fileLimits, readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { silentLog } from '../../../base/io/log.ts'
import { withoutKeys } from '../../../base/text/endpoint-url.ts'
import { DenyList, ownDenyFile, sourceDigest } from '../../../content/deny/deny-list.ts'
import { addDenyFile } from '../../../services/content/io/load-deny-list.ts'
import { printWarning } from '../../terminal.ts'

/** Where the backup and the `later` texts of the file disagree, a refusal stays and an exception goes. */
export async function restoreDenyRules(data: string, later: readonly string[]): Promise<void> {
  const file = join(data, ownDenyFile)
  const saved = (await readOptionalText(file, fileLimits.large)) ?? ''
  if (later.every(text => text === saved)) return
  const lists = later.map(text => new Set(linesOf(text)))
  const lines = [saved, ...later]
    .flatMap(linesOf)
    .filter(line => !line.startsWith('!') || lists.every(list => list.has(line)))
  // The last matching rule decides, so a repeated line keeps its last place.
  await writeWhole(file, `${[...new Set(lines.reverse())].reverse().join('\n')}\n`, { file: 0o644 })
}

/**
 * Downloads the lists at URLs, and returns the digests (`DenySources`) of all that the edge will apply from its start.
 * `setting` is the restored `content.denyLists`, whose files in `data` are still in `unpacked`.
 */
export async function updateDenyLists(setting: string, data: string, unpacked: string): Promise<string[]> {
  const sources = setting.split(',').filter(Boolean)
  using downloads = await openListDownloads(sources, join(unpacked, 'deny-lists'), silentLog, {
    objectionTo: file => addDenyFile(new DenyList(), file, 'it').then(() => undefined),
  })
  const digests: string[] = []
  for (const source of sources) {
    if (isUrl(source))
      await downloads.update(source).then(
        () => digests.push(sourceDigest(source)),
        ({ message }) => printWarning(`a deny list stays as it is in the backup: ${withoutKeys(message)}`),
      )
    const file = source.startsWith(join(data, '/')) ? join(unpacked, source.slice(data.length)) : source
    const text = await readOptionalText(downloads.fileOf(file), fileLimits.large).catch(withoutFault)
    digests.push(sourceDigest(text ?? ''))
  }
  return digests
}

const linesOf = (text: string): string[] => text.match(/\S.*/g) ?? []

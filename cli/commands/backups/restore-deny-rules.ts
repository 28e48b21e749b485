// Brings the deny rules from the partner's lists into an unpacked backup (docs/decisions/0117).

import { join } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { isUrl } from '../../../base/io/download-lists.ts'
import { fileLimits, readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { ownDenyFile, sourceDigest } from '../../../content/deny/deny-list.ts'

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

/** `sources` is the restored `content.denyLists`, whose files in `data` are still in `unpacked`. */
export function denyListDigests(sources: string, data: string, unpacked: string): Promise<string[]> {
  const digestOf = async (source: string): Promise<string> => {
    if (isUrl(source)) return sourceDigest(source)
    const file = source.startsWith(join(data, '/')) ? join(unpacked, source.slice(data.length)) : source
    return sourceDigest((await readOptionalText(file, fileLimits.large).catch(withoutFault)) ?? '')
  }
  return Promise.all(sources.split(',').filter(Boolean).map(digestOf))
}

const linesOf = (text: string): string[] => text.match(/\S.*/g) ?? []

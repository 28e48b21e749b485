// Recognises a version that was built for the address of a preview, on whichever machine.

import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import type { AsksFirst } from '../operations/question.ts'
import type { SessionOptions } from './publication-session.ts'

/** Returns the first labels of the hosts. Their suffix is ignored: it is `localhost` in a build for a devnet. */
export async function previewLabelsInStartPage(files: VersionFiles): Promise<string[]> {
  const page = await files.read('index.html').catch(withoutFault)
  const html = (page && fromUtf8(page)) ?? ''
  return Array.from(html.matchAll(/\/\/([a-z0-9-]{1,63})\.ipfs\./g), ([, label]) => label!)
}

/** Only warns if nobody can be asked. Fault input/declined. */
export async function confirmPreviewBuild(
  { askFirst, onWarning }: AsksFirst & Pick<SessionOptions, 'onWarning'>,
  name: string,
  files: VersionFiles,
): Promise<void> {
  const label = (await previewLabelsInStartPage(files)).find(one => splitVersionLabel(one)?.site === name)
  if (label === undefined) return
  const warning =
    `The start page refers to the preview ${label}, so its styles and links may fail for visitors. ` +
    '`inxt publish --production` builds for the live address.'
  if (askFirst === undefined) return onWarning?.(warning)
  if (!(await askFirst({ kind: 'consent', details: [warning], text: 'Promote this build anyway?' })))
    throw new Fault('input/declined', 'Nothing was changed.')
}

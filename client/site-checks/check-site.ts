// Looks at the pages of a folder before it is hashed. Nothing here uses the network.

import { type FolderScan, requireFolder } from '../../content/io/scan-folder.ts'
import type { SiteRules } from '../../edge/sites/rule-files.ts'
import { missingAssetsWarning } from './missing-assets.ts'
import { netlifyFormsWarning } from './netlify-forms.ts'
import { withTrailingSlashes } from './trailing-slashes.ts'

export interface SiteCheckOptions {
  readonly isTemporary?: boolean
  readonly onWarning?: ((text: string) => void) | undefined
}

/** Returns the files to publish. Fault config/unreadable. */
export async function checkSite(
  folder: string,
  scan: FolderScan,
  rules: SiteRules,
  { isTemporary, onWarning }: SiteCheckOptions,
): Promise<FolderScan> {
  const warning = onWarning && (await missingAssetsWarning(scan, rules))
  if (warning) onWarning(warning)
  const lasting = isTemporary ? undefined : requireFolder(folder)
  const forms = onWarning && (await netlifyFormsWarning(scan, lasting))
  if (forms) onWarning(forms)
  return await withTrailingSlashes(scan, { folder: lasting, onWarning })
}

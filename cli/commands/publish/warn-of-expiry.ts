// Warns after a publication if the term of its name ends soon.

import { expiryWarning } from '../../../registry-contract/names/name-expiry.ts'
import { printWarning } from '../../terminal.ts'

/** The warning goes to standard error, so that the log of a pipeline with `--json` has it, too. */
export function warnOfExpiry(name: string, { nameExpiresAt }: { readonly nameExpiresAt: number }): void {
  const warning = expiryWarning(name, nameExpiresAt, Date.now())
  if (warning !== undefined) printWarning(warning)
}

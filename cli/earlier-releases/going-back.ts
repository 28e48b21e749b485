// What the previous release cannot use, although it opens the data. `inxt edge upgrade` checks that before going back.

import { Fault, isFault } from '../../base/fault.ts'
import type { Unsupported } from './unsupported-in-060.ts'

/** Takes the output of `inxt --version`. Later commits had the same number. */
export const is060 = (release: string): boolean => release.startsWith('0.6.0 (commit 81fd706')

/** Returns a warning if the loss is accepted. Otherwise throws Fault edge/not-upgraded, unless nothing is found. */
export async function checkDataFor(
  release: string,
  find: () => Promise<readonly Unsupported[]>,
  acceptsLoss: boolean,
): Promise<string | undefined> {
  let what: string
  try {
    const lines = (await find()).map(({ effect, names }) => `\n- ${effect}: ${names.join(', ')}.`)
    if (lines.length === 0) return undefined
    what = `release ${release} does not support all that this network uses:${lines.join('')}`
  } catch (error) {
    if (!isFault(error)) throw error
    what = `it is unknown whether release ${release} supports all that this network uses: ${error.message}`
  }
  if (acceptsLoss) return what
  throw new Fault('edge/not-upgraded', what, {
    meaning: 'The edge and its data are unchanged.',
    hint:
      `Do what "Go back to ${release}" in docs/upgrade.md says for each. To go back anyway, add --accept-loss. ` +
      "Only --backup-folder then keeps a copy of today's data.",
  })
}

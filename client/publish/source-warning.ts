// A followed source outlives the deploy key or the owner who chose it.

import { readName } from '../../registry-contract/io/read-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { followsPins, followsText } from './point-name.ts'

/** Warns if the site follows a source. Faults of the chain. */
export async function warnOfSource(
  { reader, addresses }: OpenChain,
  name: string,
  onWarning: ((text: string) => void) | undefined,
): Promise<void> {
  const { contenthash } = await readName(reader, addresses, name)
  const follows = followsText(contenthash)
  if (follows === undefined) return
  const remains = followsPins(contenthash)
    ? 'That key works only while the account that made it may publish.'
    : 'Whoever controls that name can still publish the site.'
  onWarning?.(`${name} ${follows}. ${remains} To end this: inxt follow ${name} --stop`)
}

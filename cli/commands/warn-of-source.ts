// Warns that a followed source outlives the deploy key or the owner who chose it.

import { followsText } from '../../client/publish/point-name.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { printWarning } from '../terminal.ts'

export async function warnOfSource({ reader, addresses }: OpenChain, name: string): Promise<void> {
  const follows = followsText((await readName(reader, addresses, name)).contenthash)
  if (follows === undefined) return
  const remains = follows.endsWith(' key')
    ? 'That key works only while the account that made it may publish.'
    : 'Whoever controls that name can still publish the site.'
  printWarning(`${name} ${follows}. ${remains} To end this: inxt follow ${name} --stop`)
}

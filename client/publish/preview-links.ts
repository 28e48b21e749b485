// Makes and revokes the links with which people see the previews of a team, and earlier versions.

import { Fault, withoutFault } from '../../base/fault.ts'
import { linkParameter } from '../../edge/sites/version-hosts.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import {
  earlierLabel,
  encodeLinkToken,
  linkGenerationKey,
  linkText,
} from '../../registry-contract/signed/preview-link.ts'
import { readRights, requireRight, type SiteRights } from '../access/rights.ts'
import type { Signer } from '../access/signed-grant.ts'
import { nextGeneration, readGeneration } from '../keys/key-generation.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { bestUrl, siteUrls } from './site-urls.ts'
import { type DescribedVersion, describeVersions, type SitePreview } from './version-history.ts'

type Chain = Pick<OpenChain, 'rpc' | 'addresses'>

/** Whether the network is a team, which shows previews and protected files only to members. Faults: chain/*. */
export async function keepsPrivate({ rpc, addresses }: Chain): Promise<boolean> {
  return addresses.builtIn !== undefined && (await readTeam(rpc, addresses))?.rosterOf('') !== undefined
}

/** Whether edges let the wallet see a site's previews and version notes. Faults: chain/*. */
export async function seesVersions(chain: OpenChain, name: string): Promise<boolean> {
  if (!(await keepsPrivate(chain))) return true
  const wallet = await chain.usedWallet().catch(withoutFault)
  return wallet !== undefined && seesPreviews(await readRights(chain, name), wallet.address)
}

/** Edges list only its own previews to a key that may only publish them. */
function seesPreviews(rights: SiteRights, account: string): boolean {
  return [rights.refusal(account, 'previews'), rights.refusal(account, 'publish-previews')].includes(
    undefined,
  )
}

/** Adds a token to URLs of a site's previews or earlier versions. Faults of the chain and of the wallet. */
export async function withLinkTokens(
  chain: Chain,
  wallet: Signer,
  name: string,
  urls: readonly string[],
  { isEarlier = false } = {},
): Promise<string[]> {
  const generation = await readGeneration(chain, name, linkGenerationKey)
  const network = networkIdOf(chain.addresses)
  const tokens = new Map<string, string>()
  const links: string[] = []
  for (const url of urls) {
    const label = new URL(url).hostname.split('.')[0]!
    const hostLabel = isEarlier ? earlierLabel(label) : label
    if (!tokens.has(hostLabel))
      tokens.set(
        hostLabel,
        encodeLinkToken(generation, await wallet.sign(linkText({ network, hostLabel, generation }))),
      )
    links.push(`${url}?${linkParameter}=${tokens.get(hostLabel)}`)
  }
  return links
}

/**
 * Turns the addresses of earlier versions into links, if the wallet may see them and signs without asking. The live
 * version comes first. Faults: chain/*.
 */
export async function linkEarlierVersions(
  chain: OpenChain,
  name: string,
  versions: readonly DescribedVersion[],
  { usesWalletFile = false } = {},
): Promise<readonly DescribedVersion[]> {
  const earlier = versions.filter(({ cid, url }) => url !== null && cid !== versions[0]!.cid)
  if (earlier.length === 0) return versions
  const rights = await readRights(chain, name)
  const mayLink = (account: string): boolean => rights.refusal(account, 'previews') === undefined
  // The history of somebody else's site must not ask for a passphrase.
  const account = usesWalletFile ? await readWalletAddress(chain.walletFile).catch(withoutFault) : undefined
  if (account !== undefined && !mayLink(account)) return versions
  const wallet = await chain.usedWallet().catch(withoutFault)
  if (!wallet?.signsUnasked || !mayLink(wallet.address)) return versions
  const urls = earlier.map(({ url }) => url!)
  const links = await withLinkTokens(chain, wallet, name, urls, { isEarlier: true })
  return versions.map(version => ({ ...version, url: links[earlier.indexOf(version)] ?? version.url }))
}

/** Returns the previews of a site with links, the newest first. Faults: input/invalid, access/denied, chain/*. */
export async function linkPreviews(
  chain: OpenChain,
  wallet: Pick<Wallet, 'sign' | 'address'>,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<SitePreview[]> {
  await requireLinks(chain)
  const rights = await readRights(chain, name)
  if (rights.isFree || !seesPreviews(rights, wallet.address))
    await requireRight(chain, wallet.address, 'previews', name)
  const { previews } = await describeVersions(chain, edges, name, 1)
  const urls = previews.map(({ cid, url, branchUrl }) => [
    url ?? bestUrl(siteUrls(`${cid}.ipfs.${chain.addresses.suffix}`, edges))!,
    ...(branchUrl === null ? [] : [branchUrl]),
  ])
  const links = await withLinkTokens(chain, wallet, name, urls.flat())
  return previews.map((preview, i) => {
    const [url, branchUrl = null] = links.splice(0, urls[i]!.length)
    return { ...preview, url: url!, branchUrl }
  })
}

/** Returns the transaction that revokes all links of a site. Faults: access/denied, chain/*. */
export async function revokeLinksCall(chain: OpenChain, account: string, name: string) {
  await requireRight(chain, account, 'manage', name)
  return nextGeneration(chain, name, linkGenerationKey)
}

async function requireLinks(chain: Chain): Promise<void> {
  if (await keepsPrivate(chain)) return
  throw new Fault('input/invalid', 'the previews of this network are public, and have no links', {
    hint: '`inxt history` lists their addresses. On an open network, only --encrypt keeps them private.',
  })
}

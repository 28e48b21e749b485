// The sites that lead to an application: its own name, and a name for each further ingress.

import { Fault } from '../../../base/fault.ts'
import { deniedByTeam, publishingRefusal, readRights } from '../../../client/access/rights.ts'
import { readBlocksFrom } from '../../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { RuleFiles } from '../../../client/proxy/origin-settings.ts'
import { liveVersion } from '../../../client/publish/live-version.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { parseProxyFile, proxyFileName } from '../../../edge/sites/proxy-file.ts'
import { applicationOrigin } from '../../../edge/sites/redirects.ts'
import { type FurtherIngress, isApplicationName } from '../service/application.ts'

export interface AppIngressSite extends FurtherIngress {
  readonly site: string
  /** Undefined if the site already points to the ingress. The site is then kept, as its owner may have added rules. */
  readonly files: ReadonlyMap<string, string> | undefined
}

export function siteFilesOf(target: string, proxyText?: string): ReadonlyMap<string, string> {
  const files = new Map([['_redirects', `/* app:${target} 200!\n`]])
  return proxyText === undefined ? files : files.set(proxyFileName, proxyText)
}

/** Checks the `_proxy.json` of the application `name`. Fault config/invalid. */
export function hasAccessRules(name: string, proxyText = '{}'): boolean {
  const { settings, errors } = parseProxyFile(proxyText)
  const problems = errors.map(({ what }) => what)
  if (Object.keys(settings?.origins ?? {}).some(url => url !== applicationOrigin(`app:${name}`)))
    problems.push(`the only key of "origins" must be "app:${name}"`)
  if (problems.length === 0) return settings!.access.length > 0
  throw new Fault('config/invalid', problems.map(what => `${proxyFileName}: ${what}`).join('\n'), {
    meaning: `A ${proxyFileName} beside the Compose file has the settings of the application's name.`,
  })
}

/** `owner` will own the application. Faults: config/invalid, name/taken, access/denied, and those of the chain. */
export async function findIngressSites(
  { edges }: Network,
  chain: OpenChain,
  { name, owner, account }: Readonly<Record<'name' | 'owner' | 'account', string>>,
  entrances: readonly FurtherIngress[],
): Promise<AppIngressSite[]> {
  using blocks = readBlocksFrom(edges, chain)
  const sites: AppIngressSite[] = []
  for (const ingress of entrances) {
    const site = `${name}-${ingress.name}`
    const target = `${ingress.name}.${name}`
    const key = `x-inxt.entrances.${ingress.name}`
    if (!isApplicationName(site)) throw new Fault('config/invalid', `${key}: the name ${site} is too long`)
    const rights = await readRights(chain, site)
    const root = rights.isFree ? undefined : await liveVersion(edges, site, rights.record.contenthash)
    const { origins } = (await RuleFiles.read(blocks.get, root)).settings
    const isForeign = !rights.isFree && rights.roster === undefined && rights.record.owner !== owner
    if (isForeign || (root !== undefined && !origins.includes(applicationOrigin(`app:${target}`)!)))
      throw new Fault(
        'name/taken',
        `${key}: the name ${site} has ${isForeign ? 'another owner' : 'other content'}`,
        {
          meaning: 'Each additional ingress gets a name of its own. Nothing was changed.',
          hint: `Give the ingress another name${isForeign ? '' : `, or run: inxt unpublish ${site}`}.`,
        },
      )
    const refusal = root === undefined ? publishingRefusal(rights, account) : undefined
    if (refusal !== undefined)
      throw deniedByTeam(`${key} needs the name ${site}: ${refusal}`, rights.roster, account)
    sites.push({ ...ingress, site, files: root === undefined ? siteFilesOf(target) : undefined })
  }
  return sites
}

// `inxt purge` and `inxt key purge`: remove cached responses of a site's origins, by a command or from an application.

import { Fault } from '../../../base/fault.ts'
import { counted, listed } from '../../../base/text/counted.ts'
import { findNetwork } from '../../../client/io/find-network.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import {
  makePurgeKey,
  purgeKeyDaysMax,
  purgeSite,
  requireNamed,
  revokePurgeKeys,
} from '../../../client/proxy/purge-site.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor, requestOn } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'

interface PurgeOptions extends AccountOptions {
  readonly json: boolean
  readonly prefix?: string[]
  readonly tag?: string[]
  readonly all: boolean
}

export async function purge(typed: string, urls: string[], options: PurgeOptions): Promise<void> {
  const { prefix: prefixes = [], tag: tags = [], all } = options
  const named = requireNamed({ urls, prefixes, tags, all })
  const site = await siteLabel(typed)
  const result = await purgeSite({ ...(await requestFor(options)), site, ...named })
  const { confirmed, unconfirmed, offline, ms } = result
  const live = [...confirmed, ...unconfirmed]
  if (options.json) return printJson(result)
  createTerminal().line(
    `Purged at ${confirmed.length} of ${counted(live.length, 'live edge')} in ${durationText(ms)}.`,
  )
  const away = [...unconfirmed, ...offline]
  if (away.length > 0)
    printWarning(`These edges did not answer, and catch up when they are back: ${listed(away)}`)
}

interface KeyOptions extends AccountOptions {
  readonly json: boolean
  readonly yes: boolean
  readonly days: number
  readonly revoke: boolean
}

export async function purgeKey(typed: string | undefined, options: KeyOptions): Promise<void> {
  if (options.days < 1 || options.days > purgeKeyDaysMax)
    throw new Fault('input/invalid', `--days must be from 1 to ${purgeKeyDaysMax}, not ${options.days}`)
  const name = await siteLabel(typed)
  const request = { ...requestOn(await findNetwork(options), options), site: name }
  if (options.revoke) return await revoke(request, options)
  const made = await makePurgeKey({ ...request, days: options.days })
  if (options.json) return printJson(made)
  const { key, url, untilAt } = made
  const { line } = createTerminal()
  line(`\n  ${key}\n`)
  line(
    `  It can purge ${name} until ${new Date(untilAt).toISOString().slice(0, 10)}, at any host of the site:`,
  )
  line(`  curl -H "Authorization: Bearer $KEY" --json '{"urls": ["/"]}' ${url}\n`)
}

async function revoke(request: SiteRequest, options: KeyOptions): Promise<void> {
  const { name, generation } = await revokePurgeKeys(request)
  if (options.json) return printJson({ name, generation })
  createTerminal().line(`\n  Within ten seconds, edges refuse every purge key of ${name} issued so far.\n`)
}

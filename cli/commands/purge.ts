// `inxt purge` and `inxt key purge`: remove cached responses of a site's origins, by a command or from an application.

import { type Purge, purgedUrl } from '../../base/api/proxy.ts'
import { Fault } from '../../base/fault.ts'
import type { PurgeKey } from '../../client/dashboard/command-results.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { nextGeneration } from '../../client/key-generation.ts'
import { createPurgeKey, purgeCache, requirePurge } from '../../client/proxy/purge-cache.ts'
import { requireRight } from '../../client/rights.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import { markFailed } from '../command-caller.ts'
import { sendConfirmed } from '../cost-confirmation.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, durationText, printJson, printWarning } from '../terminal.ts'
import { counted, listed } from './publication-options.ts'

interface PurgeOptions extends AccountOptions {
  readonly json: boolean
  readonly prefix?: string[]
  readonly tag?: string[]
  readonly all: boolean
}

/** The clocks of the command and of an edge may differ by this. */
const commandKeyMs = 600_000
const daysMax = 3650

export async function purge(typed: string, urls: string[], options: PurgeOptions): Promise<void> {
  const { prefix: prefixes = [], tag: tags = [], all } = options
  if (!all && urls.length + prefixes.length + tags.length === 0)
    throw new Fault('input/invalid', 'the purge names nothing', {
      hint: 'Name URLs or paths after the site, or use --prefix, --tag or --all.',
    })
  const relative = [...urls, ...prefixes].find(url => !purgedUrl.test(url))
  if (relative !== undefined)
    throw new Fault('input/invalid', `${relative} is neither a path nor a URL`, {
      hint: 'Begin a path with "/", and a URL with https://.',
    })
  const starred = [...urls, ...prefixes].find(url => url.endsWith('*'))
  if (starred !== undefined)
    throw new Fault('input/invalid', `${starred} ends in "*", which is no wildcard here`, {
      hint: `Use --prefix ${starred.slice(0, -1)}, or write %2A for a star in the URL.`,
    })
  const named: Purge = { urls, prefixes, tags, all }
  requirePurge(named)
  const name = await siteLabel(typed)
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  const key = await createPurgeKey(chain, await chain.openWallet(), name, Date.now() + commandKeyMs)
  await using channel = await PrivateEdges.open(chain)
  // The edge that proves its key first is running, and near.
  const first = await Promise.any(edges.map(edge => channel.prove(edge).then(() => edge))).catch(
    () => undefined,
  )
  const ordered = edges.toSorted((a, b) => Number(b === first) - Number(a === first))
  const beganAt = performance.now()
  const result = await purgeCache(
    ordered.map(edge => channel.encrypted(edge)),
    { name, key },
    named,
  )
  const ms = Math.round(performance.now() - beganAt)
  const { confirmed, unconfirmed, unsupported } = result
  const live = [...confirmed, ...unconfirmed, ...unsupported]
  const offline = edges.map(({ address }) => address).filter(address => !live.includes(address))
  if (unsupported.length > 0) markFailed()
  if (options.json) return printJson({ name, ...result, offline, ms })
  createTerminal().line(
    `Purged at ${confirmed.length} of ${counted(live.length, 'live edge')} in ${durationText(ms)}.`,
  )
  const away = [...unconfirmed, ...offline]
  if (away.length > 0)
    printWarning(`These edges did not answer, and catch up when they are back: ${listed(away)}`)
  if (unsupported.length > 0)
    printWarning(`These edges run an earlier version, and keep the responses: ${listed(unsupported)}`)
}

interface KeyOptions extends AccountOptions {
  readonly json: boolean
  readonly yes: boolean
  readonly days: number
  readonly revoke: boolean
}

export async function purgeKey(typed: string | undefined, options: KeyOptions): Promise<void> {
  if (options.days < 1 || options.days > daysMax)
    throw new Fault('input/invalid', `--days must be from 1 to ${daysMax}, not ${options.days}`)
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  if (options.revoke) return await revoke(chain, name, options)
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'purge', name)
  const untilAt = Date.now() + options.days * 86_400_000
  const key = await createPurgeKey(chain, wallet, name, untilAt)
  const url = `https://${name}.${chain.addresses.suffix}/.well-known/inxt/purge/${name}`
  if (options.json) return printJson({ name, key, url, untilAt } satisfies PurgeKey)
  const { line } = createTerminal()
  line(`\n  ${key}\n`)
  line(
    `  It can purge ${name} until ${new Date(untilAt).toISOString().slice(0, 10)}, at any host of the site:`,
  )
  line(`  curl -H "Authorization: Bearer $KEY" --json '{"urls": ["/"]}' ${url}\n`)
}

async function revoke(chain: OpenChain, name: string, options: KeyOptions): Promise<void> {
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'manage', name)
  const { generation, call } = await nextGeneration(chain, name, purgeGenerationKey)
  await sendConfirmed(wallet, `revoke all purge keys of ${name}`, call, options)
  if (options.json) return printJson({ name, generation })
  createTerminal().line(
    `\n  Within ten seconds, edges refuse every purge key of ${name} that was made until now.\n`,
  )
}

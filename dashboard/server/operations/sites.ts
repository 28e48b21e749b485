// Operations on a site: its traffic, logs and health, its versions, its name, and its origin.

import * as v from 'valibot'
import { readRights } from '../../../client/access/rights.ts'
import { checkSite } from '../../../client/checks/check-site.ts'
import { openForChecks } from '../../../client/checks/open-for-checks.ts'
import { readSitesHealth } from '../../../client/health/site-health.ts'
import { renewName, transferName, unpublish } from '../../../client/names/change-name.ts'
import { handOver } from '../../../client/names/hand-over.ts'
import { contentOf } from '../../../client/names/own-sites.ts'
import { digestOf } from '../../../client/operations/shown-plan.ts'
import { withWallet } from '../../../client/operations/signed-request.ts'
import { requireValidRules } from '../../../client/proxy/origin-settings.ts'
import {
  makePurgeKey,
  purgeKeyDaysMax,
  purgeSite,
  revokePurgeKeys,
} from '../../../client/proxy/purge-site.ts'
import { changeOrigin, proxySite, readOrigin } from '../../../client/proxy/site-origin.ts'
import { hasFunctions } from '../../../client/publish/has-functions.ts'
import { revokePreviewLinks } from '../../../client/publish/preview-link-requests.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { readLiveText } from '../../../client/publish/read-live-version.ts'
import { diffVersions, promote, rollback } from '../../../client/publish/site-versions.ts'
import { noVersion } from '../../../client/publish/undo.ts'
import { followLogs, followRequests, readLogs } from '../../../client/request-log/site-logs.ts'
import { readStatistics, statisticsDaysMax } from '../../../client/usage/site-statistics.ts'
import { rankTraffic } from '../../../client/usage/traffic-ranking.ts'
import { policyBytesMax, policyFile } from '../../../resolver/selection/edge-policy.ts'
import { AccountSites } from '../../overviews/site-pages.ts'
import {
  flag,
  listOf,
  type OperationContext,
  reading,
  site,
  text,
  unconditional,
  whole,
} from './operation.ts'
import { replacement, reviewed } from './replacement.ts'

const cid = v.pipe(v.string(), v.regex(/^b[a-z2-7]{45,120}$/))
const url = text(8192)
const rules = text(1024 * 1024)
const purged = v.optional(listOf(url), [])

const version = v.object({ cid: v.nullable(v.string()), follows: v.optional(v.string()) })

type OfSite = { readonly site: string }

const liveVersion = {
  shown: version,
  what: ({ site }: OfSite) => `The live version of ${site}`,
  async current({ site }: OfSite, request: OperationContext['request']) {
    await using chain = await openChainOf(request, request.network.edges)
    const { isFree, record } = await readRights(chain, site)
    return isFree ? undefined : contentOf(record.contenthash)
  },
}

/** The transaction has the same condition, because copying a version and signing take time. */
const ifLiveOf = ({ cid, follows }: v.InferOutput<typeof version>) =>
  follows === undefined ? (cid ?? noVersion) : undefined

async function transfer(
  request: OperationContext['request'] & {
    readonly site: string
    readonly to: string
    readonly handsOver: boolean
  },
) {
  const offer = request.handsOver ? await handOver(request) : undefined
  let hasWarned = false
  try {
    const changed = await transferName({
      ...request,
      onWarning(text) {
        hasWarned = true
        request.onWarning(text)
      },
      // The name that the visitor has typed is consent to what the dialog says, and not to a later warning.
      ask: async question => !(hasWarned || question.weakens) || request.ask(question),
    })
    return { offer, ...changed }
  } catch (error) {
    if (offer !== undefined)
      request.onWarning(
        `The offer of the data to ${offer.to} stays, and applies to a later transfer. ` +
          `To withdraw it: inxt name hand-over ${offer.name} none`,
      )
    throw error
  }
}

/** Returns all sites whose statistics the visitor may read. */
function countedSites(request: OperationContext['request']): Promise<string[]> {
  return withWallet(request, async (chain, wallet) => {
    const { sites } = await new AccountSites(chain, wallet.address).page('', 0, Infinity)
    return sites
      .filter(({ actions, expiresAt }) => actions.includes('statistics') && expiresAt > Date.now())
      .map(({ name }) => name)
  })
}

export const siteOperations = {
  'site.statistics': reading({
    input: { sites: listOf(site), days: whole(1, statisticsDaysMax), details: flag },
    run: (input, { request }) => readStatistics({ ...input, ...request }),
  }),
  'site.rankTraffic': reading({
    input: { days: whole(1, statisticsDaysMax) },
    run: async (input, { request }) =>
      rankTraffic({ ...input, ...request, sites: await countedSites(request) }),
  }),
  'site.readOutput': reading({
    input: { site },
    run: (input, { request }) => readLogs({ ...input, ...request }),
  }),
  'site.followOutput': reading({
    input: { site },
    run: (input, { request, signal, onLines }) => followLogs({ ...input, ...request, signal, onLines }),
  }),
  'site.followRequests': reading({
    input: { site },
    run: (input, { request, signal, onLines }) => followRequests({ ...input, ...request, signal, onLines }),
  }),
  'site.check': reading({
    input: { site },
    async run(input, { commandOptions }) {
      await using stack = new AsyncDisposableStack()
      return await checkSite(
        { ...(await openForChecks(commandOptions, stack)), skipsTargets: true },
        input.site,
      )
    },
  }),
  'site.functions': reading({
    input: { site },
    run: async (input, { request }) => ({ hasFunctions: await hasFunctions({ ...input, ...request }) }),
  }),
  'site.edgeRules': reading({
    input: { site },
    run: (input, { request }) => readLiveText({ ...input, ...request }, policyFile, policyBytesMax),
  }),
  'site.health': reading({ input: {}, run: (_, { request }) => readSitesHealth(request) }),

  'version.diff': reading({
    input: { before: cid, after: cid },
    run: (input, { request }) => diffVersions({ ...input, ...request }),
  }),
  'version.promote': replacement({
    input: { site, version: cid },
    ...liveVersion,
    run: (input, { request }) =>
      promote({ ...input, ...request, ifLive: ifLiveOf(input.shown), askToAllow: request.ask }),
  }),
  'version.rollback': replacement({
    input: { site, version: cid },
    ...liveVersion,
    run: (input, { request }) => rollback({ ...input, ...request, ifLive: ifLiveOf(input.shown) }),
  }),
  'previewLink.revoke': unconditional({
    input: { site },
    run: (input, { request }) => revokePreviewLinks({ ...input, ...request }),
  }),

  'site.unpublish': replacement({
    input: { site },
    ...liveVersion,
    run: (input, { request }) => unpublish({ ...input, ...request, ifLive: ifLiveOf(input.shown) }),
  }),
  'name.renew': unconditional({
    input: { site, years: whole(1, 1000) },
    run: (input, { request }) => renewName({ ...input, ...request }),
  }),
  'name.transfer': replacement({
    input: { site, to: text(100), handsOver: flag },
    ...liveVersion,
    run: (input, { request }) => transfer({ ...input, ...request }),
  }),

  'origin.connect': replacement({
    input: { site, origin: url, host: v.optional(text(300)), replace: flag, skipTrial: flag },
    ...liveVersion,
    shown: v.nullable(version),
    what: ({ site }) => `The site ${site}`,
    run: ({ origin, host, ...input }, { request }) =>
      proxySite({ ...input, ...request, settings: { origin, host } }),
  }),
  'origin.read': reading({
    input: { site },
    async run(input, { request }) {
      const settings = await readOrigin({ ...input, ...request })
      return { ...settings, digest: digestOf(settings) }
    },
  }),
  'origin.checkRules': reading({
    input: { rules },
    run: async input => ({ rules: requireValidRules(input.rules) }),
  }),
  'origin.change': reviewed({
    input: { site, url: v.optional(url), rules: v.optional(rules), skipTrial: flag },
    refusal: 'The settings have changed since the review.',
    run: (input, { request }, onBefore) => changeOrigin({ ...input, ...request, onBefore }),
  }),
  'origin.purge': unconditional({
    input: { site, urls: purged, prefixes: purged, tags: purged, all: flag },
    run: (input, { request }) => purgeSite({ ...input, ...request }),
  }),
  'purgeKey.create': unconditional({
    input: { site, days: whole(1, purgeKeyDaysMax) },
    run: (input, { request }) => makePurgeKey({ ...input, ...request }),
  }),
  'purgeKey.revoke': unconditional({
    input: { site },
    run: (input, { request }) => revokePurgeKeys({ ...input, ...request }),
  }),
}

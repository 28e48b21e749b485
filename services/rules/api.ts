// The rules of a site, which outlive its versions, and the routes that read and change them.
//
// A rule never changes: it is added once and removed once. Rules have no order, because their actions have one. So the
// changes of two colleagues never conflict (docs/design/publishing.md).

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, hex, type Infer, wholeNumber } from '../../base/schema.ts'
import {
  date,
  fields,
  line,
  network,
  ruleLimits,
  type SiteRule,
  serviceUrl,
  siteRule,
  text,
} from '../../edge/rules/site-rule.ts'

export const ruleChange = v.object({
  id: text(/^[0-9a-f]{8}$/, '8 hex digits'),
  at: date,
  summary: about(line(ruleLimits.summaryLengthMax), 'The rule in words, for wallets and the history.'),
  rule: about(
    v.optional(siteRule),
    'The added rule. A change without it removes the rule `id` permanently. Release 0.6.0 may have encoded its ' +
      '`form`, `sessionS` and `queries` in paths below `/.inxt/rule/`.',
  ),
  added: about(v.optional(v.object({ at: date, by: hex(20) })), 'Date and signer of the removed rule.'),
  by: about(hex(20), 'The signer.'),
  signature: hex(65),
})

const pathPatterns = v.pipe(v.array(line(2000)), v.readonly())

const bans = v.object({
  bans: about(
    v.array(
      v.object({
        client: about(network, 'An IPv4 address, or an IPv6 network.'),
        rule: ruleChange.entries.id,
        at: date,
        untilAt: date,
        isPartial: about(v.boolean(), 'Whether the ban refuses only cross-site requests and plain HTTP.'),
      }),
    ),
    `The newest ${ruleLimits.listedBansMax} bans.`,
  ),
  count: about(wholeNumber, 'Number of bans, including those that are not listed.'),
})

export const ruleApi = defineRoutes({
  list: {
    method: 'GET',
    path: '/inxt/rules/<name>',
    summary: 'Returns the last change of each rule of a site, including removed and recently expired rules.',
    caller: 'publisher',
    action: 'logs',
    response: v.object({ changes: v.array(ruleChange) }),
  },
  change: {
    method: 'POST',
    path: '/inxt/rules/<name>',
    summary: 'Adds or removes a rule. The edge answers when the change is on its disk and in effect.',
    caller: 'signer',
    action: 'manage',
    rate: { perS: 10, burst: 200 },
    bytesMax: ruleLimits.ruleBytesMax,
    query: v.object({
      share: about(
        v.optional(v.literal('partners')),
        'Lets the partners that mirror the site read a block or a redirect.',
      ),
    }),
    body: ruleChange,
    response: v.object({
      readingPartners: about(v.optional(v.array(v.string())), 'Partners that can read the rule.'),
      leftPartners: about(v.optional(v.array(v.string())), 'Partners that have stopped serving the site.'),
      unreachedPartners: about(v.optional(v.array(v.string())), 'Partners that may still serve the site.'),
    }),
  },
  protectedPaths: {
    method: 'GET',
    path: '/inxt/rules/<name>/protected-paths',
    summary: 'Returns the paths whose files a publisher must encrypt. Only open networks answer.',
    caller: 'anybody',
    rate: { perS: 10, burst: 200 },
    response: v.object({
      rules: v.array(v.object({ paths: pathPatterns, except: v.optional(pathPatterns) })),
    }),
  },
  fileKeys: {
    method: 'GET',
    path: '/inxt/rules/<name>/file-keys/<root>',
    summary:
      'Returns the keys of the encrypted rule files of a version. The root of the grant is `readversions`.',
    caller: 'publisher',
    action: 'publish',
    response: v.object({ keys: v.array(v.string()) }),
  },
  listBans: {
    method: 'GET',
    path: '/inxt/rules/<name>/bans',
    summary: 'Returns the clients that the rules of a site have banned at this edge.',
    caller: 'publisher',
    action: 'logs',
    rate: { perS: 2, burst: 60 },
    response: bans,
  },
  liftBans: {
    method: 'POST',
    path: '/inxt/rules/<name>/lift-bans',
    summary: 'Ends bans at this edge, and returns them.',
    caller: 'publisher',
    action: 'manage',
    rate: { perS: 2, burst: 60 },
    bytesMax: 1024,
    body: fields({ address: about(v.optional(network), 'An address or a network. Default: all clients.') }),
    response: bans,
  },
  testSignIn: {
    method: 'POST',
    path: '/inxt/rules/<name>/sign-in-test',
    summary: 'Asks a sign-in service about one GET without credentials, as an `auth` rule of the site would.',
    caller: 'publisher',
    action: 'manage',
    rate: { perS: 1, burst: 20 },
    bytesMax: 8192,
    body: v.object({
      url: about(serviceUrl, 'The `url` of the rule.'),
      host: about(text(/^[a-z0-9_.-]{1,253}$/, 'a host name in lower case'), 'Host of the page.'),
      path: about(text(/^\/[!-~]{0,2000}$/, 'a path'), 'Path of the page.'),
    }),
    response: v.object({
      status: about(
        wholeNumber,
        'Status of the refusal or the error page; 200 if the service admits the request.',
      ),
      cause: about(v.optional(v.string()), 'Why the service gave no response.'),
    }),
  },
})

export type RuleChange = Infer<typeof ruleChange>

export const isInForce = (
  { rule }: { readonly rule?: Pick<SiteRule, 'expiresAt'> | undefined },
  now: number,
): boolean => rule !== undefined && now < (rule.expiresAt ?? Number.POSITIVE_INFINITY)

/**
 * Whether a rule admits whoever knows a header field or a query parameter. On an open network, only trusted edges get
 * such a rule. An edge that lacks it is stricter, so it is safe to withhold.
 */
export function isPass({
  rule,
}: {
  readonly rule?: (Pick<SiteRule, 'when'> & { action: string }) | undefined
}): boolean {
  return rule?.action === 'allow' && (rule.when?.headers ?? rule.when?.queries) !== undefined
}

// Maps each command of `POST /do/command` to operations, and their results to the JSON of release 0.3.0.
// The table is closed: new features get only an operation.

import { urlOf } from '../../../client/hosting/read-application.ts'
import type { ChangedName } from '../../../client/names/change-name.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { previewMark } from '../../../registry-contract/signed/site-secret.ts'
import type { InputOf, OperationName, ResultOf } from '../operations/all-operations.ts'

/** The operation validates the values. */
type Unchecked<Name extends OperationName> = { readonly [Key in keyof InputOf<Name>]?: unknown }

export interface CommandCall {
  readonly options: Readonly<Record<string, string | boolean | readonly string[]>>
  /** Standard input. */
  readonly input: string
  readonly network: Network
  run<Name extends OperationName>(name: Name, input: Unchecked<Name>): Promise<ResultOf<Name>>
  /** Throws Fault input/declined unless the caller agrees. */
  confirm(question: string): Promise<void>
}

/** The minimum and maximum number of arguments, the allowed options, and the adapter. */
type Row = readonly [
  count: number | readonly [min: number, max: number],
  options: readonly string[],
  adapt: (call: CommandCall, ...words: string[]) => Promise<unknown>,
]

const many = [1, 501] as const
const number = (value: unknown) => (typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value)
const list = (value: unknown) => (value ? [value].flat() : [])
const nameJson = ({ applied, ...name }: ChangedName) => ({
  ...name,
  unconfirmedEdges: applied?.unconfirmedEdges,
})

/** Like a command in a terminal, makes the change without a review. */
async function changeRecords<Name extends 'dns.add' | 'dns.undo'>(
  { run, options }: CommandCall,
  name: Name,
  input: Unchecked<Name>,
) {
  const plan: { digest: string } = await run(name, { ...input, dryRun: true })
  return options['dry-run'] ? plan : run(name, { ...input, shown: plan.digest })
}

// biome-ignore format: one row for each command
export const siteCommands: Readonly<Record<string, Row>> = {
  stats: [many, ['days', 'details'], async ({ run, options: { days = 30, details } }, ...sites) => {
    const all = await run('site.statistics', { sites, days: number(days), details })
    return sites.length === 1 ? all[0] : all
  }],
  logs: [1, ['follow', 'requests'], async ({ run, options: { follow, requests } }, site) => {
    if (follow || requests) return run(requests ? 'site.followRequests' : 'site.followOutput', { site })
    return { name: site, lines: await run('site.readOutput', { site }) }
  }],
  doctor: [1, [], async ({ run }, site) => ({ checks: await run('site.check', { site }) })],
  diff: [2, [], ({ run }, before, after) => run('version.diff', { before, after })],
  promote: [2, [], ({ run }, site, version) => run('version.promote', { site, version })],
  rollback: [2, [], ({ run }, site, version) => run('version.rollback', { site, version })],
  unpublish: [1, [], ({ run }, site) => run('site.unpublish', { site }).then(nameJson)],
  'name renew': [1, ['years'], ({ run, options: { years = 1 } }, site) =>
    run('name.renew', { site, years: number(years) }).then(nameJson)],
  'name hand-over': [2, [], async ({ run }, site, to) => {
    const offer = await run('name.handOver', { site, to: to === 'none' ? null : to })
    return { ...offer, until: offer.to && new Date(offer.untilAt).toISOString() }
  }],
  'name transfer': [2, ['yes'], async ({ run, confirm }, site, to) => {
    await confirm(`Transfer ${site} to ${to}? Without a hand-over, its data is deleted later.`)
    return nameJson(await run('name.transfer', { site, to }))
  }],
  'domain claim': [2, [], async ({ run }, domain, site) => {
    const { claim, ...claimed } = await run('domain.claim', { domain, site })
    return { ...claimed, domain: claim.domain, token: claim.token }
  }],
  'domain release': [1, ['drop-mx'], ({ run, options }, domain) =>
    run('domain.release', { domain, dropMx: options['drop-mx'] })],
  'dns list': [1, [], ({ run }, domain) => run('dns.list', { domain })],
  'dns export': [1, [], ({ run }, domain) => run('dns.export', { domain })],
  'dns history': [1, [], ({ run }, domain) => run('dns.history', { domain })],
  'dns add': [4, ['ttl', 'weight', 'check', 'backup', 'near', 'dry-run', 'instead-of'],
    (call, domain, name, type, data) => {
      const { ttl, weight, check, backup: isBackup, near, 'instead-of': insteadOf } = call.options
      const choice = { weight: number(weight), check, isBackup, near }
      return changeRecords(call, 'dns.add', { domain, name, type, data, ttlS: number(ttl), insteadOf, ...choice })
    }],
  'dns remove': [4, ['dry-run', 'drop-mx'], ({ run, options }, domain, name, type, data) =>
    run('dns.remove', { domain, name, type, data, dryRun: options['dry-run'], dropMx: options['drop-mx'] })],
  'dns undo': [2, ['dry-run'], (call, domain, change) => changeRecords(call, 'dns.undo', { domain, change })],
  proxy: [2, ['host', 'replace'], async ({ run, options }, site, origin) =>
    ({ ...(await run('origin.connect', { ...options, site, origin })), origin })],
  origin: [1, ['url', 'rules=-'], async ({ run, input, options: { url, rules } }, site) => {
    const { digest, ...settings } = await run('origin.read', { site })
    if ((url ?? rules) === undefined) return { name: site, ...settings }
    return run('origin.change', { site, url, rules: rules && input, shown: digest })
  }],
  purge: [many, ['prefix', 'tag', 'all'], ({ run, options: { prefix, tag, all } }, site, ...urls) =>
    run('origin.purge', { site, urls, prefixes: list(prefix), tags: list(tag), all })],
  'purge-key': [1, ['revoke'], ({ run, options: { revoke } }, site) =>
    revoke ? run('purgeKey.revoke', { site }) : run('purgeKey.create', { site, days: 365 })],
  'secret list': [1, [], async ({ run }, site) => {
    const all = await run('secret.list', { site })
    return { name: site, secrets: all.map(one => (one.isPreview ? { ...one, key: previewMark + one.key } : one)) }
  }],
  'secret set': [2, ['preview', 'yes'], ({ run, input, options: { preview } }, key, site) =>
    run('secret.set', { site, key, value: input, isPreview: preview }).then(() => ({ name: site, key }))],
  'secret remove': [2, ['preview'], ({ run, options: { preview } }, key, site) =>
    run('secret.delete', { site, key, isPreview: preview }).then(() => ({ name: site, key }))],
  'deploy-key list': [1, [], ({ run }, site) => run('deployKey.list', { site })],
  'deploy-key new': [1, ['scope'], async ({ run, input, options: { scope } }, site) =>
    ({ name: site, ...(await run('deployKey.create', { site, scopes: list(scope), passphrase: input })) })],
  'deploy-key revoke': [1, [], async ({ run }, site) => ({ name: site, ...(await run('deployKey.revoke', { site })) })],
  'kv list': [1, ['prefix', 'after', 'limit'], async ({ run, options: { limit = 100, ...range } }, site) =>
    ({ name: site, ...(await run('value.list', { ...range, site, limit: number(limit) })) })],
  'kv get': [2, [], ({ run }, key, site) =>
    run('value.get', { site, key }).then(({ text, base64 }) => ({ name: site, key, text, base64 }))],
  'kv put': [2, [], ({ run, input }, key, site) =>
    run('value.put', { site, key, value: input }).then(() => ({ name: site, key }))],
  'kv delete': [2, [], ({ run }, key, site) => run('value.delete', { site, key }).then(() => ({ name: site, key }))],
  redis: [1, ['tls', 'revoke'], async ({ run, options: { tls, revoke } }, site) => {
    if (revoke) return { name: site, ...(await run('redis.revoke', { site })) }
    const { untilAt, urls } = await run('redis.create', { site, tls })
    return { name: site, until: new Date(untilAt).toISOString(), urls }
  }],
  'app status': [1, [], async ({ run, network }, site) =>
    ({ ...(await run('app.status', { site })), url: urlOf(network, site) })],
  'app scale': [2, [], ({ run }, site, count) => run('app.scale', { site, count: number(count) })],
  'service list': [1, [], ({ run }, site) => run('service.list', { site })],
  'service remove': [1, ['under', 'type', 'host'], async ({ run, options }, name) =>
    ({ name, ...(await run('service.remove', { ...options, name })) })],
  'network members': [0, [], ({ run }) => run('member.list', {})],
}

/** Commands for the edge that the request names in `server`. */
// biome-ignore format: one row for each command
export const serverCommands: Readonly<Record<string, Row>> = {
  doctor: [0, [], ({ run }) => run('edge.check', {})],
  'deny list': [0, [], ({ run }) => run('deny.list', {})],
  'deny add': [1, ['reason'], ({ run, options }, rule) => run('deny.add', { ...options, rule }).then(() => ({ rule }))],
  'deny remove': [1, [], ({ run }, rule) => run('deny.remove', { rule }).then(() => ({ rule }))],
}

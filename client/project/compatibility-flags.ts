// The compatibility flags that Cloudflare applies outside its runtime. The runtime applies all others, and does not
// start with one that it does not know.

interface Compatibility {
  readonly compatibility_date?: string | undefined
  readonly compatibility_flags?: readonly string[] | undefined
}

const noCacheOptions = 'the options in "cf" of a request are ignored'
const noZone = "the settings of Cloudflare's zone do not apply to fetch()"
/** Flags without effect, with what happens instead. */
const ignoredFlags: ReadonlyMap<string, string> = new Map([
  ['global_fetch_strictly_public', "fetch() of the site's own address returns its files, without the Worker"],
  ['request_cf_overrides_cache_rules', noCacheOptions],
  ['cache_api_request_cf_overrides_cache_rules', noCacheOptions],
  ['ignore_custom_ports', 'fetch() uses the port of its URL'],
  ['no_minimal_subrequests', noZone],
  ['cots_on_external_fetch', noZone],
  ['no_nodejs_als', 'edges need AsyncLocalStorage to name the request of a log line'],
  ['disallow_importable_env', 'some bindings are added through the imported env'],
])

export function flagNotes({ compatibility_flags: flags = [] }: Compatibility): string[] {
  return flags.flatMap(flag =>
    ignoredFlags.has(flag) ? `the flag ${flag} has no effect; ${ignoredFlags.get(flag)}` : [],
  )
}

export const runtimeFlags = (config: Compatibility | undefined): string[] | undefined =>
  config?.compatibility_flags?.filter(flag => flag !== 'disallow_importable_env')

export function hasNodeModules({
  compatibility_date: date = '',
  compatibility_flags: flags = [],
}: Compatibility): boolean {
  return ['nodejs_compat', 'nodejs_compat_v2'].some(
    flag => flags.includes(flag) || (date >= '2026-08-04' && !flags.includes(`no_${flag}`)),
  )
}

/** Whether a navigation to a path without a file gets the page of `not_found_handling`, instead of the Worker. */
export function navigationPrefersAssets({
  compatibility_date: date,
  compatibility_flags: flags = [],
}: Compatibility): boolean {
  if (flags.includes('assets_navigation_has_no_effect')) return false
  return (
    flags.includes('assets_navigation_prefers_asset_serving') || date === undefined || date >= '2025-04-01'
  )
}

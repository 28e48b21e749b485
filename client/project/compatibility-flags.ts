// The compatibility flags that Cloudflare applies outside its runtime. The runtime applies all others, and does not
// start with one that it does not know.

interface Compatibility {
  readonly compatibility_date?: string | undefined
  readonly compatibility_flags?: readonly string[] | undefined
}

const noCacheOptions = 'the options in "cf" of a request are ignored'
/** Flags without effect, with what happens instead. */
const ignoredFlags: ReadonlyMap<string, string> = new Map([
  ['global_fetch_strictly_public', "fetch() of the site's own address returns its files, without the Worker"],
  ['request_cf_overrides_cache_rules', noCacheOptions],
  ['cache_api_request_cf_overrides_cache_rules', noCacheOptions],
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

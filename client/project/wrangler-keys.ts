// Decides for every key of Wrangler's configuration whether it is applied, is harmless, gets a note, or is refused.
//
// A path leaves out positions in lists, and its verdict covers everything below it.

import { isEmpty } from './config-files.ts'
import type { SiteDraft } from './site-draft.ts'

type Verdict =
  | { readonly kind: 'applied' | 'harmless' }
  | { readonly kind: 'noted'; readonly instead: string }
  | { readonly kind: 'refused'; readonly product?: string; readonly advice: string; readonly guards?: true }

const each = (paths: string, verdict: Verdict) => paths.split(/\s+/).map(path => [path, verdict] as const)
const noted = (paths: string, instead: string) => each(paths, { kind: 'noted', instead })
const refused = (paths: string, product: string, advice = useFetch) =>
  each(paths, { kind: 'refused', product, advice })
const guard = (paths: string, advice: string) => each(paths, { kind: 'refused', advice, guards: true })

const useFetch = 'Remove the key, or reach the service by fetch().'
const useStore = 'Keep the data in D1 or in a KV namespace.'
const useSchedule = 'Do the work in ctx.waitUntil() or in a scheduled handler.'

const verdicts: ReadonlyMap<string, Verdict> = new Map([
  // The module that reads one of these refuses the values that it cannot apply.
  ...each(
    `name main env vars define alias tsconfig jsx_factory jsx_fragment compatibility_date compatibility_flags
    pages_build_output_dir rules no_bundle find_additional_modules base_dir preserve_file_names minify keep_names
    build.command build.cwd triggers.crons secrets.required previews.vars images.binding version_metadata.binding
    assets.directory assets.binding assets.html_handling assets.not_found_handling assets.run_worker_first
    kv_namespaces.binding hyperdrive.binding r2_buckets.binding r2_buckets.bucket_name r2_buckets.jurisdiction
    services.binding services.service services.entrypoint services.environment services.props
    d1_databases.binding d1_databases.database_name d1_databases.migrations_dir d1_databases.migrations_table
    d1_databases.migrations_pattern placement.mode workers_dev`,
    { kind: 'applied' },
  ),
  // Settings for the account, Wrangler's own commands, or Cloudflare's metrics.
  ...each(
    `$schema account_id preview_urls dev keep_vars upload_source_maps send_metrics usage_model
    python_modules first_party_worker dependencies_instrumentation build.watch_dir access.dev legacy_env
    topLevelName configPath userConfigPath definedEnvironments targetEnvironment
    observability.enabled observability.head_sampling_rate observability.issues observability.logs.enabled
    observability.logs.head_sampling_rate observability.logs.invocation_logs observability.logs.persist
    observability.traces.enabled observability.traces.head_sampling_rate observability.traces.persist
    kv_namespaces.id kv_namespaces.preview_id kv_namespaces.remote images.remote services.remote
    r2_buckets.preview_bucket_name r2_buckets.remote r2_buckets.local_dev
    hyperdrive.id hyperdrive.localConnectionString hyperdrive.remote
    d1_databases.database_id d1_databases.preview_database_id d1_databases.database_internal_env d1_databases.remote`,
    { kind: 'harmless' },
  ),
  ...noted('route routes', '`inxt domain` serves the site under your domain'),
  ...noted('limits.cpu_ms', 'by default, edges allow 50 ms of CPU time on average, and 1 s at once'),
  ...noted('limits.subrequests', 'edges limit only how many requests run at once'),
  ...noted(
    'logpush observability.logs.destinations observability.traces.destinations',
    'edges keep the log as it is, and `inxt logs` shows it',
  ),
  ...noted('cache', 'the Worker runs for every request, and can use the Cache API'),
  ...noted('placement.hint', "with `placement`, the Worker runs at the site's home edge"),
  ...noted('placement.region placement.host placement.hostname', "the Worker runs at the visitor's edge"),
  ...noted('migrations', 'edges have no Durable Objects'),
  ...noted('previews.*', 'previews have the settings of the site, with data of their own'),
  ...guard('d1_databases.jurisdiction compliance_region', 'Remove the key if any edge may store the data.'),
  ...guard('observability.redact_query_string', 'Remove the key if the log may contain query strings.'),
  ...refused('durable_objects', 'Durable Objects', useStore),
  ...refused('exports', 'Durable Objects, Workflows and other exports', useStore),
  ...refused('queues', 'Queues', useSchedule),
  ...refused('workflows triggers.events', 'Workflows', useSchedule),
  ...refused('ai', 'Workers AI'),
  ...refused('ai_search ai_search_namespaces', 'AI Search'),
  ...refused('agent_memory', 'Agent Memory'),
  ...refused('vectorize', 'Vectorize'),
  ...refused('containers cloudchamber', 'Containers'),
  ...refused('dispatch_namespaces worker_loaders', 'Workers that load other Workers'),
  ...refused('send_email addresses', 'Email Routing'),
  ...refused('browser', 'Browser Rendering'),
  ...refused('analytics analytics_engine_datasets', 'Analytics Engine'),
  ...refused('tail_consumers streaming_tail_consumers logfwdr otlp', 'forwarded logs', 'Use `inxt logs`.'),
  ...refused('media stream realtimekit', 'audio and video'),
  ...refused('pipelines k2', 'streams of data'),
  ...refused('artifacts', 'Artifacts'),
  ...refused('flagship', 'feature flags'),
  ...refused('ratelimits', 'rate limits', 'Count the requests in D1 or in a KV namespace.'),
  ...refused('vpc_services vpc_networks', 'Workers VPC'),
  ...refused('mtls_certificates oidc_tokens federated_credentials', 'credentials of the account'),
  ...refused('secrets_store_secrets', 'Secrets Store', 'Use `inxt secret set`, and read the value in env.'),
  ...refused('connect', 'listening sockets', 'Use a WebSocket.'),
  ...refused('unsafe unsafe_hello_world', 'experimental bindings'),
  ...refused('site', 'Workers Sites', 'Name the folder in "assets" instead.'),
  ...refused('wasm_modules text_blobs data_blobs', 'files as bindings', 'Import the files instead.'),
  ...refused('images.url_transformations', 'resized images', 'Publish the images already resized.'),
  ...refused('assets.base_path', 'a prefix for assets', 'Move the files into a folder of that name.'),
])

/** Returns 'parent' if the keys below `path` decide, and undefined for a key that is unknown. */
export function verdictOf(path: string): Verdict | 'parent' | undefined {
  const own = verdicts.get(path) ?? verdicts.get(path.replace(/\.[^.]+$/, '.*').replace(/^[^.]+$/, ''))
  return own ?? ([...verdicts.keys()].some(known => known.startsWith(`${path}.`)) ? 'parent' : undefined)
}

/** An unknown key at the top is refused, so a new kind of binding is too. */
export function checkKeys(draft: SiteDraft, file: string, keys: object, parent = ''): void {
  for (const [key, value] of Object.entries(keys)) {
    if (isEmpty(value) || (key === 'compliance_region' && value === 'public')) continue
    const path = parent + key
    const unknown: Verdict =
      parent === '' ? { kind: 'refused', advice: useFetch } : { kind: 'noted', instead: 'the key is unknown' }
    const verdict = verdictOf(path) ?? unknown
    if (verdict === 'parent') {
      for (const one of [value].flat())
        if (typeof one === 'object') checkKeys(draft, file, one ?? {}, `${path}.`)
    } else if (verdict.kind === 'noted')
      draft.notes.push(`${file}: "${path}" has no effect; ${verdict.instead}`)
    else if (verdict.kind === 'refused') {
      const names = Array.from(
        JSON.stringify(value).matchAll(/"(?:binding|name)":"(\w+)"/g),
        ([, name]) => name,
      )
      const details = [verdict.product, names.join(', ')].filter(Boolean).join(': ')
      draft.refuse(
        `${file}: "${path}"${details === '' ? '' : ` (${details})`}`,
        verdict.advice,
        verdict.guards && path,
      )
    }
  }
}

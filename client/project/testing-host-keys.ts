// The key paths that Netlify and Vercel publish for their configurations. `*` is a name that the user chooses.

/**
 * Sources: the validations of @netlify/config 25.9.0 and @netlify/redirect-parser 15.0.4. The keys of `processing`,
 * `headers`, `images`, `dev` and `template` are in Netlify's manual only.
 */
export const publishedNetlifyKeys = `
  build.base build.command build.edge_functions build.environment build.functions build.ignore build.publish
  build.processing.skip_processing build.processing.html.pretty_urls build.processing.css build.processing.js
  build.processing.images functions.deno_import_map functions.directory functions.external_node_modules
  functions.ignored_node_modules functions.included_files functions.memory functions.node_bundler functions.region
  functions.schedule functions.vcpu functions.*.deno_import_map functions.*.directory
  functions.*.external_node_modules functions.*.ignored_node_modules functions.*.included_files functions.*.memory
  functions.*.node_bundler functions.*.region functions.*.schedule functions.*.vcpu database.migrations.path
  plugins.package plugins.inputs plugins.pinned_version edge_functions.path edge_functions.excludedPath
  edge_functions.pattern edge_functions.excludedPattern edge_functions.function edge_functions.cache
  edge_functions.method edge_functions.header redirects.origin redirects.from redirects.parameters redirects.params
  redirects.query redirects.destination redirects.to redirects.status redirects.force redirects.conditions
  redirects.sign redirects.signing redirects.signed redirects.headers redirects.rate_limit headers.for
  headers.values images.remote_images dev template spa_fallback server functions.generator functions.*.generator`

/**
 * Sources: the JSON schema in vercel 64.0.2, and the type VercelConfig of @vercel/config 0.14.1. The keys below routes,
 * services, daemons and conditions are left out, because these are refused whole.
 */
export const publishedVercelKeys = `
  builds.src builds.use builds.config routes cleanUrls headers.source headers.headers.key headers.headers.value
  headers.has headers.missing redirects.source redirects.destination redirects.permanent redirects.statusCode
  redirects.has redirects.missing redirects.env rewrites.source rewrites.destination.type
  rewrites.destination.service rewrites.destination.path rewrites.transforms.type rewrites.transforms.op
  rewrites.transforms.args rewrites.transforms.env rewrites.transforms.fallback rewrites.has rewrites.missing
  rewrites.statusCode rewrites.env rewrites.respectOriginCacheControl trailingSlash functions.*.architecture
  functions.*.runtime functions.*.memory functions.*.maxDuration functions.*.affinity.mode
  functions.*.maxConcurrency functions.*.regions functions.*.functionFailoverRegions functions.*.includeFiles
  functions.*.excludeFiles functions.*.installCommand functions.*.experimentalTriggers.type
  functions.*.experimentalTriggers.topic functions.*.experimentalTriggers.consumer
  functions.*.experimentalTriggers.maxDeliveries functions.*.experimentalTriggers.retryAfterSeconds
  functions.*.experimentalTriggers.initialDelaySeconds functions.*.experimentalTriggers.maxConcurrency
  functions.*.supportsCancellation images.contentDispositionType images.contentSecurityPolicy
  images.dangerouslyAllowSVG images.domains images.formats images.localPatterns.pathname images.localPatterns.search
  images.minimumCacheTTL images.qualities images.remotePatterns.protocol images.remotePatterns.hostname
  images.remotePatterns.port images.remotePatterns.pathname images.remotePatterns.search images.sizes crons.path
  crons.schedule schedules.name schedules.schedule schedules.timezone schedules.jitter schedules.path
  schedules.requestMethod schedules.function schedules.service schedules.topic schedules.entrypoint bunVersion
  proxy.entrypoint proxy.matcher experimentalServices experimentalServiceGroups services experimentalServicesV2
  daemons alias build.env env passiveRegions functionFailoverRegions git github name bulkRedirectsPath regions scope
  version wildcard buildCommand ignoreCommand devCommand framework installCommand outputDirectory relatedProjects
  fluid skipMiddlewareRequestBody`

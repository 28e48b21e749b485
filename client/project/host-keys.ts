// What becomes of each key of `netlify.toml` and of Vercel's configuration.

import { type KeyRule, type KeyTable, keysWith } from './config-keys.ts'

const ownLimits: KeyRule = ['note', 'the limits of edges apply']
const byFunction: KeyRule = ['guard', 'Use a function for this path.']

/** Every function is bundled with what it imports, and runs at every edge. */
const netlifyFunction: KeyTable = {
  ...keysWith('applied', 'directory included_files schedule'),
  generator: 'harmless',
  ...keysWith('harmless', 'node_bundler external_node_modules ignored_node_modules deno_import_map region'),
  ...keysWith(ownLimits, 'memory vcpu timeout'),
}

export const netlifyRedirectKeys: KeyTable = {
  ...keysWith('applied', 'from to status force query'),
  ...keysWith(byFunction, 'conditions headers signed sign signing rate_limit'),
  ...keysWith(
    ['guard', 'Use the current names: from, to and query.'],
    'origin destination params parameters',
  ),
}

const lowerCase: KeyRule = ['guard', 'Write the key in lower case.']

const netlifyBuild: KeyTable = {
  ...keysWith(lowerCase, 'Base Publish Command Environment Functions Edge_functions'),
  ...keysWith('applied', 'base publish command environment functions edge_functions'),
  // Only decides whether a commit triggers a build.
  ignore: 'harmless',
  processing: {
    // Size optimisations, which change no page.
    ...keysWith('harmless', 'skip_processing css js images'),
    html: { pretty_urls: ['note', 'links are not rewritten, and pages open with and without .html'] },
  },
}

const netlifySite: KeyTable = {
  build: netlifyBuild,
  Build: lowerCase,
  spa_fallback: 'applied',
  server: ['guard', 'Use functions in netlify/functions.'],
  functions: { ...netlifyFunction, '*': netlifyFunction },
  redirects: netlifyRedirectKeys,
  headers: keysWith('applied', 'for values'),
  // Each plugin is named by its package.
  plugins: keysWith('applied', 'package inputs pinned_version'),
  edge_functions: ['guard', 'Move each Edge Function to netlify/functions, with its path in `config`.'],
  images: ['note', '/.netlify/images exists only at Netlify'],
  database: ['refuse', 'Use a database that fetch() reaches.'],
  integrations: ['note', 'extensions do not run'],
  ...keysWith('harmless', 'dev template'),
}

/** The contexts that apply are merged into the top before the keys are read. */
export const netlifyKeys: KeyTable = { ...netlifySite, context: 'applied' }

/** Keys of the file that the adapter of a framework writes for Netlify. */
export const netlifyFrameworkKeys: KeyTable = {
  ...keysWith(
    ['guard', "Remove the framework's adapter for Netlify, and the folder .netlify/v1."],
    'redirects redirects! edge_functions',
  ),
  ...keysWith(['note', 'write it in netlify.toml'], 'headers spa_fallback build'),
  ...keysWith('harmless', 'functions images'),
}

/** Keys of `config` in a function's code. */
export const netlifyCodeKeys: KeyTable = {
  ...keysWith('applied', 'path excludedPath method schedule preferStatic includedFiles'),
  ...keysWith(
    'harmless',
    'name generator region nodeBundler nodeVersion externalNodeModules ignoredNodeModules',
  ),
  ...keysWith(ownLimits, 'memory vcpu timeout'),
  rateLimit: ['guard', 'Limit the requests in _proxy.json.'],
  background: ['refuse', 'Use context.waitUntil().'],
}

const vercelRule: KeyTable = { source: 'applied', ...keysWith(byFunction, 'has missing env') }

export const vercelRuleKeys = {
  redirects: { ...vercelRule, ...keysWith('applied', 'destination permanent statusCode') },
  rewrites: {
    ...vercelRule,
    destination: keysWith(['refuse', 'Use a path or a URL.'], 'type service path'),
    ...keysWith(byFunction, 'transforms statusCode'),
    respectOriginCacheControl: ['note', '_proxy.json decides what edges cache'],
  },
  headers: { ...vercelRule, headers: keysWith('applied', 'key value') },
} satisfies Record<string, KeyTable>

export const vercelKeys: KeyTable = {
  ...vercelRuleKeys,
  ...keysWith('applied', 'buildCommand outputDirectory cleanUrls trailingSlash env'),
  build: { env: 'applied' },
  crons: keysWith('applied', 'path schedule'),
  functions: {
    '*': {
      ...keysWith('applied', 'includeFiles excludeFiles runtime'),
      ...keysWith('harmless', 'architecture regions functionFailoverRegions installCommand'),
      ...keysWith(ownLimits, 'memory maxDuration maxConcurrency'),
      affinity: ['note', 'any edge may answer a request'],
      supportsCancellation: ['note', 'the runtime of edges decides when a request is aborted'],
      experimentalTriggers: ['refuse', 'Edges have no queues.'],
    },
  },
  // Settings for the account, the installation, or where functions run.
  ...keysWith(
    'harmless',
    `$schema version name scope framework installCommand devCommand ignoreCommand regions passiveRegions
    functionFailoverRegions fluid git github public skipMiddlewareRequestBody`,
  ),
  alias: ['note', '`inxt domain claim` adds a domain'],
  bunVersion: ['note', 'functions run in workerd'],
  ...keysWith(['guard', 'Use "redirects", "rewrites" and "headers".'], 'routes bulkRedirectsPath wildcard'),
  ...keysWith(['guard', 'Use "buildCommand", and functions in api/.'], 'builds'),
  images: ['refuse', '/_vercel/image exists only at Vercel. Resize the images in the build.'],
  schedules: ['refuse', 'Use "crons".'],
  proxy: ['guard', 'The pages that it guards would be public. Use a Worker.'],
  ...keysWith(
    ['refuse', 'Publish each part as a site or an application of its own.'],
    'services experimentalServices experimentalServicesV2 experimentalServiceGroups daemons relatedProjects',
  ),
}

// What the build of a framework leaves beside static files: a server or a single-page application.

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { bundleWorker } from '../../content/io/bundle-functions.ts'
import { firstExisting } from './config-files.ts'
import { type Framework, openNextStep } from './detect-framework.ts'
import type { SiteDraft } from './site-draft.ts'

/** Builds for Node.js and for other hosts write their server to one of these paths. */
const servers = [
  'dist/server',
  'build/server',
  '.output/server',
  '.vercel/output/functions',
  '.netlify/v1/functions',
  '.netlify/functions-internal',
]
const nextMiddleware = ['middleware', 'proxy', 'src/middleware', 'src/proxy'].flatMap(name => [
  `${name}.ts`,
  `${name}.js`,
])
const adapters: Readonly<Record<string, string>> = {
  angular: 'Set "outputMode": "static" in angular.json.',
  astro: 'Use the adapter @astrojs/cloudflare, or a static build.',
  'svelte-kit': 'Use @sveltejs/adapter-cloudflare or @sveltejs/adapter-static.',
  nuxt: "Set nitro: { preset: 'cloudflare_pages' }, or build with `nuxt generate`.",
  hono: 'Name the file that exports the application in wrangler.toml, such as main = "src/index.ts".',
  next: `${openNextStep}. For static pages only, set output: 'export' instead.`,
}
/** Frameworks with client-side routing. */
const applications = new Set(
  'vite create-react-app angular vue svelte solid-js tanstack-router react-router parcel ember quasar expo'.split(
    ' ',
  ),
)

export const adviceFor = ({ id = '' }: Framework): string =>
  adapters[id] ?? 'Build the project for Cloudflare Workers, or as static files.'

/** Call it for a site without functions so far. Faults: config/invalid, tool/missing. */
export async function addServer(draft: SiteDraft, framework: Framework): Promise<void> {
  const middleware = framework.id === 'next' ? firstExisting(draft.root, nextMiddleware) : undefined
  if (middleware !== undefined && !draft.unsupported.some(({ guard }) => guard === middleware))
    draft.lostProtections.push({
      name: middleware,
      what: 'A static export does not run the middleware of Next.js',
      advice: `${openNextStep}.`,
    })
  if (framework.id === 'angular') nameAngularServer(draft, framework)
  const server = framework.id === undefined ? undefined : firstExisting(draft.root, servers)
  if (server === undefined || readdirSync(join(draft.root, server)).length === 0) return
  draft.omit(server)
  const build = join(draft.root, server, 'index.js')
  if (framework.id !== 'react-router' || !existsSync(build))
    return draft.refuse(`the server in ${server}/, which is not built for Workers`, adviceFor(framework))
  const main = `import { createRequestHandler } from 'react-router'
import * as build from ${JSON.stringify(build)}
const handle = createRequestHandler({ ...build }, 'production')
export default { fetch: request => handle(request) }`
  const code = await bundleWorker(
    draft.root,
    { prelude: '', main },
    { platform: 'node', conditions: ['module'] },
  )
  draft.setFunctions({ compatibilityDate: '2026-01-01', compatibilityFlags: ['nodejs_compat'] }, code)
}

function nameAngularServer(draft: SiteDraft, framework: Framework): void {
  if (draft.folder === undefined || !existsSync(join(draft.folder, '../server/server.mjs'))) return
  if (draft.has('index.csr.html') && !draft.has('index.html'))
    draft.refuse("Angular's server, which renders the start page", adviceFor(framework))
  else
    draft.notes.push(
      "Angular's server is left out: only prerendered pages and the browser's code are published",
    )
}

/** Call it for a site without functions and without the rules of another host. */
export function addApplicationFallback(draft: SiteDraft, { id = '' }: Framework): void {
  if (!applications.has(id) || draft.folder === undefined || draft.has('404.html')) return
  const pages = readdirSync(draft.folder).filter(name => name.endsWith('.html'))
  const shell = pages.find(name => ['__spa-fallback.html', 'index.csr.html'].includes(name))
  if (shell !== undefined) draft.addFallback(`/${shell}`)
  else if (pages.length === 1) draft.addFallback()
}

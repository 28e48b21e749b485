// Does for Next.js what `opennextjs-cloudflare deploy` does beside the upload: it fills the cache with the pages that
// the build has rendered, and creates the table for tags.
//
// The pages are private files of the version, and a cache that lacks a page reads it there. So nothing is written
// before a version is live, and previews and earlier versions have their pages too.

import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathWithin, type SiteDraft } from './site-draft.ts'
import { assetsFolderOf, type Wrangler } from './wrangler-config.ts'

/** Folder expected by OpenNext's read-only static assets cache. */
const pagesFolder = 'cdn-cgi/_next_cache'
/** The Worker must run before these paths, which makes their files private. */
export const pagesPattern = `/${pagesFolder}/*`

/** Returns `before` for the Worker's entry, or undefined if the Worker is not an OpenNext build. */
export async function addOpenNext(draft: SiteDraft, config: Wrangler): Promise<string | undefined> {
  const output = dirname(assetsFolderOf(config) ?? draft.root)
  const compiled = join(output, '.build', 'open-next.config.edge.mjs')
  if (config.assets?.directory === undefined || !existsSync(compiled)) return undefined
  const [, cache] =
    /"cf-(r2|kv|static-assets)-incremental-cache"/.exec(await readFile(compiled, 'utf8')) ?? []
  if (cache === undefined)
    draft.notes.push('open-next.config.ts names no cache in R2 or KV, so pages are rendered for each request')
  else await addPages(draft, join(output, 'cache'), cache !== 'static-assets')
  if (config.images === undefined) draft.notes.push('next/image returns images as they are, without resizing')
  return beforeNext(Math.round((await stat(compiled)).mtimeMs))
}

async function addPages(draft: SiteDraft, folder: string, isHashed: boolean): Promise<void> {
  if (!existsSync(folder)) return
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = join(entry.parentPath, entry.name)
    const path = pathWithin(folder, file)!
    draft.generated.set(`${pagesFolder}/${isHashed ? keyOf(path) : path}`, await readFile(file))
  }
}

/** Returns the end of the key under which OpenNext looks for a file of its build in R2 and KV. */
function keyOf(path: string): string {
  const isFetch = path.startsWith('__fetch/')
  const [buildId, ...rest] = (isFetch ? path.slice('__fetch/'.length) : path.replace(/\.cache$/, '')).split(
    '/',
  )
  return `${buildId}/${hash('sha256', `/${rest.join('/')}`)}.${isFetch ? 'fetch' : 'cache'}`
}

const beforeNext = (builtAt: number): string => `import { env as bindings } from 'cloudflare:workers'
function withBuiltPages(name, entryOf) {
  const store = bindings[name]
  if (store === undefined) return
  const built = async key => {
    const path = key.split('/').slice(-2).map(encodeURIComponent).join('/')
    const response = await bindings.ASSETS.fetch('http://assets.local/${pagesFolder}/' + path)
    if (response.ok) return entryOf(response)
    await response.body?.cancel()
    return null
  }
  const get = async (key, ...rest) => (await store.get(key, ...rest)) ?? built(key)
  bindings[name] = new Proxy(store, {
    get: (_, member) => (member === 'get' ? get : (store[member]?.bind?.(store) ?? store[member])),
  })
}
const asObject = response => ({ json: () => response.json(), uploaded: new Date(${builtAt}) })
withBuiltPages('NEXT_INC_CACHE_R2_BUCKET', asObject)
withBuiltPages('NEXT_INC_CACHE_KV', response => response.json())
const table = 'CREATE TABLE IF NOT EXISTS revalidations (tag TEXT NOT NULL, revalidatedAt INTEGER NOT NULL, ' +
  'stale INTEGER, expire INTEGER DEFAULT NULL, UNIQUE(tag) ON CONFLICT REPLACE)'
let hasTable = bindings.NEXT_TAG_CACHE_D1 === undefined
async function before(request) {
  if (unescape(new URL(request.url).pathname).includes('/_next_cache')) return new Response(null, { status: 404 })
  if (!hasTable) hasTable = await bindings.NEXT_TAG_CACHE_D1.prepare(table).run().catch(console.error)
}`

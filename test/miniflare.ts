// Runs a Worker with its bindings under Cloudflare's own simulator, which is installed at the first use.

import { mkdtemp, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installNpmPackages } from './npm-packages.ts'

/** Returns the address of the Worker, whose database is `env.DB` and is stored on a disk, as under `wrangler dev`. */
export async function serveInMiniflare(
  stack: AsyncDisposableStack,
  script: string,
  compatibilityDate: string,
  kvNamespaces: readonly string[] = [],
): Promise<string> {
  const path = join(installNpmPackages('miniflare', ['miniflare@4']), 'node_modules', 'miniflare')
  const { Miniflare, convertV4MiniflareOptions = (same: object) => same } = createRequire(import.meta.url)(
    path,
  )
  const folder = await mkdtemp(join(tmpdir(), 'inxt-miniflare-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const options = {
    modules: true,
    script,
    compatibilityDate,
    kvNamespaces,
    d1Databases: ['DB'],
    d1Persist: folder,
    cf: false,
  }
  const miniflare = new Miniflare(convertV4MiniflareOptions(options))
  stack.defer(() => miniflare.dispose())
  return `${await miniflare.ready}`
}

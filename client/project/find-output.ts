// Finds the folder into which the build of a project writes the site.

import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { hasPagesWorker } from './cloudflare.ts'
import { firstExisting } from './config-files.ts'
import type { Framework, HostBuild } from './detect-framework.ts'
import type { Netlify } from './netlify.ts'
import { pathWithin } from './site-draft.ts'
import type { Vercel } from './vercel.ts'
import { assetsFolderOf, type Wrangler } from './wrangler-config.ts'

export interface Hosts {
  /** `package.json` script to run instead of `build`. */
  readonly script?: string | undefined
  readonly wrangler?: Wrangler | undefined
  readonly netlify?: Netlify | undefined
  readonly vercel?: Vercel | undefined
}

interface Layout {
  readonly root: string
  readonly base: string
  readonly framework: Framework
  readonly build: string | undefined
}

export const builtFolders = ['dist', 'build', 'out']
export const finishedFolders = ['dist', 'build', 'public', '_site', 'site', 'out', 'www']

export function hostBuildOf({ wrangler, netlify, vercel }: Hosts): HostBuild {
  return {
    command: wrangler?.build?.command ?? netlify?.build.command ?? vercel?.buildCommand,
    output: (wrangler && assetsFolderOf(wrangler)) ?? netlify?.build.publish ?? vercel?.outputDirectory,
    hasServer: wrangler?.main !== undefined,
  }
}

/** Returns an absolute path, which may not exist. */
export function findOutput(project: Layout, { wrangler, netlify, vercel }: Hosts): string | undefined {
  const assets = wrangler && assetsFolderOf(wrangler)
  if (assets !== undefined || wrangler?.main !== undefined) return assets
  const { base, framework } = project
  const folder =
    (framework.id === 'next' ? 'out' : (netlifyOutput(project, netlify) ?? vercel?.outputDirectory)) ??
    frameworkFolder(project) ??
    (vercel && (firstExisting(base, ['public']) ?? '.')) ??
    finishedFolder(project)
  if (folder === undefined) return undefined
  const output = resolve(base, `./${folder}`)
  const hasServer =
    framework.id !== undefined && ['client', 'server'].every(name => existsSync(join(output, name)))
  return hasServer ? join(output, 'client') : output
}

/** On older Netlify sites, `publish` counts from the root and not from `base`. */
function netlifyOutput({ root, base }: Layout, netlify: Netlify | undefined): string | undefined {
  const folder = netlify?.build.publish
  if (folder === undefined || existsSync(join(base, folder))) return folder
  return pathWithin(base, join(root, folder)) || folder
}

function frameworkFolder({ base, framework: { id, folder, packages } }: Layout): string | undefined {
  if (id === 'svelte-kit' && packages.has('@sveltejs/adapter-cloudflare')) return '.svelte-kit/cloudflare'
  if (id === 'nuxt' && !existsSync(join(base, 'dist', '_worker.js'))) return '.output/public'
  return folder
}

export function finishedFolder({ root, build }: Layout): string | undefined {
  const hasIndex = (folder: string): boolean => existsSync(join(root, folder, 'index.html'))
  const built = build === undefined ? [] : builtFolders
  const found = [...built, '.'].find(hasIndex) ?? firstExisting(root, finishedFolders)
  return found ?? (build === undefined && hasPagesWorker(root) ? '.' : undefined)
}

/**
 * Returns the folder that a build has just written instead of `expected`, if there is exactly one. A configuration
 * may compute its output folder, or import it.
 */
export function unexpectedOutput(base: string, expected: string, startedAt: number): string | undefined {
  if (existsSync(expected)) return undefined
  const isFresh = (folder: string): boolean => {
    const page = join(folder, 'index.html')
    return existsSync(page) && statSync(page).mtimeMs >= startedAt
  }
  const written = [...finishedFolders, 'docs', 'dist/public'].map(name => join(base, name)).filter(isFresh)
  return written.length === 1 ? written[0] : undefined
}

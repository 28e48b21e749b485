#!/usr/bin/env node
// Entry point of the `inxt` command, in plain JavaScript that every Node.js can read.
//
// An installed package runs the JavaScript that was built from the sources, and so does a checkout whose sources are
// still the same (`npm install` builds them). Otherwise the checkout runs its TypeScript directly. All need Node.js 26.

import module from 'node:module'

// An `import` of a built-in module also loads the parts that Node.js would load only on demand.
const require = module.createRequire(import.meta.url)
const { existsSync, statSync } = require('node:fs')
const { dirname, join } = require('node:path')
const { fileURLToPath } = require('node:url')

const majorMin = 26
// Test inputs: cli/main.ts deploy/build.ts
/** In an installed package; beside the built files, where the devnet starts its edges from. */
const built = ['../dist/cli/main.js', './main.js']
const sources = './main.ts'

if (Number.parseInt(process.versions.node, 10) < majorMin) {
  console.error(`inxt needs Node.js ${majorMin} or newer. This is Node.js ${process.versions.node}.`)
  console.error('Install it from https://nodejs.org/en/download.')
  process.exit(1)
}
if (['npx', 'start'].includes(process.env.npm_lifecycle_event)) stopWithShell()
cacheCompiledCode()
const programs = (await usesSources()) ? [sources] : built
await import(programs.find(path => existsSync(new URL(path, import.meta.url))))

/**
 * Keeps compiled code on disk, which shortens a start and saves memory: in the installation, or in the user's cache if
 * the installation is not writable. A service sets NODE_COMPILE_CACHE. Without any folder, starts are only slower.
 */
function cacheCompiledCode() {
  const project = dirname(dirname(fileURLToPath(import.meta.url)))
  const folder = process.env.NODE_COMPILE_CACHE ?? join(project, 'node_modules', '.cache', 'inxt')
  if (module.enableCompileCache(folder).status !== module.constants.compileCacheStatus.FAILED) return
  const cache = process.env.XDG_CACHE_HOME || cacheInHome()
  if (cache && isOwnFolder(cache)) module.enableCompileCache(join(cache, 'inxt', 'code'))
}

/** Whoever can write to the cache can run code as this user, as with XDG_CACHE_HOME=/tmp or `sudo -E`. */
function isOwnFolder(folder) {
  if (process.platform === 'win32') return true
  const existing = [folder, dirname(folder)].find(existsSync)
  if (existing === undefined) return false
  const { uid, mode } = statSync(existing)
  return uid === process.geteuid() && (mode & 0o022) === 0
}

function cacheInHome() {
  const home = process.env.HOME || process.env.USERPROFILE
  // The home of the edge's user is its data folder, which has neither of these folders and gets no cache.
  const isPersonal = home && ['.cache', '.config'].some(name => existsSync(join(home, name)))
  return isPersonal ? join(home, '.cache') : undefined
}

/** The setting INXT_BUILT (`on`, `off`) decides in a checkout. Child processes do as this one does. */
async function usesSources() {
  if (!existsSync(new URL(sources, import.meta.url))) return false
  if (process.env.INXT_BUILT === undefined) {
    const { isBuildCurrent } = await import('./current-build.mjs')
    process.env.INXT_BUILT = isBuildCurrent() ? 'on' : 'off'
    if (process.env.INXT_BUILT === 'off' && ['devnet', 'dashboard'].includes(process.argv[2])) buildPages()
  }
  return process.env.INXT_BUILT !== 'on'
}

/** A browser cannot run the sources, and the pages of an outdated build may not fit them. */
function buildPages() {
  const script = fileURLToPath(new URL('../deploy/bundle-pages.ts', import.meta.url))
  if (require('node:child_process').spawnSync(process.execPath, [script]).status !== 0)
    console.error('warning: the dashboard page may be outdated, because its build failed. Run `npm install`.')
}

/**
 * npm starts programs through a shell, and passes signals on to the shell only. That ends, and this process would run
 * on without anybody who can stop it.
 */
function stopWithShell() {
  const shell = process.ppid
  const check = () => {
    if (process.ppid === shell) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }
  const timer = setInterval(check, 500).unref()
}

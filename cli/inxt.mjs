#!/usr/bin/env node
// Entry point of the `inxt` command, in plain JavaScript that every Node.js can read.
//
// An installed package runs the JavaScript that was built from the sources, and so does a checkout whose sources are
// still the same (`npm install` builds them). Otherwise the checkout runs its TypeScript directly. All need Node.js 24.
// With an older one, this file hands over to the Node.js that npm installed beside the package.

import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import module, { createRequire } from 'node:module'
import { Socket } from 'node:net'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const majorMin = 24
/** In an installed package; beside the built files, where the devnet starts its edges from. */
const built = ['../dist/cli/main.js', './main.js']
const sources = './main.ts'

/** Number of the pipe that ends when an older Node.js, which started this process, is gone. */
const launcherPipe = process.env.INXT_LAUNCHER_PIPE

if (['npx', 'start'].includes(process.env.npm_lifecycle_event)) stopWithShell()
if (Number(process.versions.node.split('.')[0]) >= majorMin) {
  if (launcherPipe !== undefined) endWithLauncher(Number(launcherPipe))
  // Compiled code is cached on disk: a start takes half the time and 20 MB less memory. Without a writable folder
  // everything works, only slower; a service sets NODE_COMPILE_CACHE.
  const project = dirname(dirname(fileURLToPath(import.meta.url)))
  const cache = process.env.NODE_COMPILE_CACHE ?? join(project, 'node_modules', '.cache', 'inxt')
  module.enableCompileCache(cache)
  const programs = (await usesSources()) ? [sources] : built
  if (programs === built) module.registerHooks({ resolve: resolveChunk })
  await import(programs.find(path => existsSync(new URL(path, import.meta.url))))
} else handOver()

/** The chunks of the build import each other a thousand times. Node.js would examine the file for each import. */
function resolveChunk(specifier, context, next) {
  const folder = context.parentURL?.slice(0, context.parentURL.lastIndexOf('/'))
  if (!specifier.startsWith('./chunk-') || !folder?.endsWith('/dist/shared')) return next(specifier, context)
  return { url: folder + specifier.slice(1), format: 'module', shortCircuit: true }
}

/** The setting INXT_BUILT (`on`, `off`) decides in a checkout. Child processes do as this one does. */
async function usesSources() {
  if (!existsSync(new URL(sources, import.meta.url))) return false
  if (process.env.INXT_BUILT === undefined) {
    const { isBuildCurrent } = await import('./current-build.mjs')
    process.env.INXT_BUILT = isBuildCurrent() ? 'on' : 'off'
  }
  return process.env.INXT_BUILT !== 'on'
}

function handOver() {
  const installed = installedNode()
  const isMusl =
    existsSync('/proc/self/maps') && readFileSync('/proc/self/maps', 'utf8').includes('/ld-musl-')
  if (installed === undefined || isMusl)
    console.error(`inxt needs Node.js ${majorMin} or newer. This is Node.js ${process.versions.node}.`)
  if (isMusl) {
    console.error('This system has musl, as Alpine does, and the Node.js that npm installs needs glibc.')
    console.error(
      `Install Node.js ${majorMin} of this system to publish, or use Debian or Ubuntu for an edge.`,
    )
    process.exit(1)
  }
  if (installed === undefined) {
    console.error(
      'npm installs a suitable one as an optional dependency on Linux and Windows; none was found.',
    )
    console.error(`Install Node.js ${majorMin}, or run \`npm install\` again without --omit=optional.`)
    process.exit(1)
  }
  const words = [fileURLToPath(import.meta.url), ...process.argv.slice(2)]
  // Node.js 22.15 and later can become the other program, so that no second process remains.
  if (process.execve && process.platform !== 'win32')
    process.execve(installed, [installed, ...words], process.env)
  const child = spawn(installed, words, {
    stdio: ['inherit', 'inherit', 'inherit', 'pipe'],
    env: { ...process.env, INXT_LAUNCHER_PIPE: '3' },
  })
  // A terminal sends Ctrl-C to both processes, and the child decides when to end. Other signals are passed on.
  process.on('SIGINT', () => {})
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
  child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]))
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

/**
 * Whoever kills the launcher means this process, and may start it again at once with the same folder and ports. So it
 * is killed too, without the time that SIGTERM allows.
 */
function endWithLauncher(descriptor) {
  delete process.env.INXT_LAUNCHER_PIPE
  // For daemon/io/shutdown-signal.ts, and not for the children of this process.
  process.env.INXT_LAUNCHED = `${process.pid}`
  const pipe = new Socket({ fd: descriptor })
  pipe.on('error', () => {})
  pipe.on('close', () => process.kill(process.pid, 'SIGKILL'))
  pipe.resume().unref()
}

function installedNode() {
  const platform = process.platform === 'win32' ? 'win' : process.platform
  try {
    const name = `node-${platform}-${process.arch}/package.json`
    const folder = dirname(createRequire(import.meta.url).resolve(name))
    return [join(folder, 'bin', 'node'), join(folder, 'bin', 'node.exe')].find(existsSync)
  } catch {
    return undefined
  }
}

// The releases of a server, side by side in /opt/inxt. None is changed in place, because a running edge loads some
// files late.
//
//   release-VERSION-HASH/   a release that `inxt edge upgrade` has added
//   current, previous       links to the release of the service, and to the one before it
//   package/                the files of the Debian package, which dpkg replaces

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { readTextFile, syncFolder, unlessMissing, unreadable } from '../../../base/io/file.ts'
import { flushFileSystem } from '../../../base/io/flush-files.ts'
import { typedLine } from '../../../base/io/shell.ts'
import { parseJson, wholeNumber } from '../../../base/schema.ts'
import { assembleRelease, launcherIn, packageIn } from './assemble-release.ts'
import { installedNode } from './node-runtime.ts'
import { runProgram } from './run-program.ts'

export interface Release {
  readonly folder: string
  /** Output of `inxt --version`. */
  readonly version: string
  /** Newest format of a data folder that the release can open. */
  readonly dataFormat: number
}

const manifestSchema = v.object({
  version: v.pipe(v.string(), v.regex(/^[\w.+-]{1,64}$/)),
  dataFormat: v.optional(wholeNumber, 1),
})

/** `file` is a release archive, its unpacked folder, or the npm package. The same content gets the same folder. */
export async function addRelease(file: string, home: string): Promise<Release> {
  const source = await fs.realpath(file).catch(cause => Promise.reject(unreadable(file, cause)))
  const stage = join(home, '.stage')
  await fs.rm(stage, { recursive: true, force: true })
  await fs.mkdir(stage, { mode: 0o700 })
  try {
    const draft = join(stage, 'release')
    await unpack(source, draft, home)
    if (!isRelease(draft)) throw noRelease(source)
    await runProgram(['chmod', '-R', 'u=rwX,go=rX', draft])
    const manifestFile = join(packageIn(draft), 'package.json')
    const manifest = parseJson(manifestSchema, await readTextFile(manifestFile), 'input/invalid', file)
    const folder = join(home, `release-${manifest.version}-${await hashOf(draft)}`)
    const version = await runProgram([launcherIn(draft), '--version'], { timeoutMs: 120_000 })
    if (!existsSync(folder)) {
      await flushFileSystem(draft)
      await fs.rename(draft, folder)
    }
    return { folder, version, dataFormat: manifest.dataFormat }
  } finally {
    await fs.rm(stage, { recursive: true, force: true })
  }
}

const isRelease = (folder: string): boolean => [launcherIn(folder), packageIn(folder)].every(existsSync)

function noRelease(file: string): Fault {
  return new Fault('input/invalid', `${file} is neither a release archive nor the npm package`, {
    hint: file.endsWith('.deb')
      ? `Run \`${typedLine(['sudo', 'apt', 'install', file])}\`, which upgrades the edge in the same way.`
      : `Specify a file such as inxt-VERSION-linux-${process.arch}.tar.gz or inxt-VERSION.tgz.`,
  })
}

async function unpack(source: string, draft: string, home: string): Promise<void> {
  if (isRelease(source)) {
    // Hard links take no space, but files from elsewhere may belong to another user.
    await runProgram(['cp', dirname(source) === home ? '-RPl' : '-RP', source, draft])
    return
  }
  const firstName = await runProgram(['sh', '-c', 'tar -tzf "$0" | head -n 1', source])
  // The Node.js of the system gets updates, unlike that of the running release.
  if (firstName.startsWith('package/'))
    return assembleRelease(source, draft, process.arch, await installedNode('node'))
  if (!firstName.startsWith('inxt-')) throw noRelease(source)
  await fs.mkdir(draft)
  await runProgram(['tar', '-xzf', source, '--no-same-owner', '--strip-components=1', '-C', draft])
}

/** Leaves out the dependencies, whose versions are in package.json, and the cache of compiled code. */
async function hashOf(release: string): Promise<string> {
  const hash = createHash('sha256').update(await fs.readFile(launcherIn(release)))
  for (const name of (await fs.readdir(packageIn(release), { recursive: true })).sort()) {
    const path = join(packageIn(release), name)
    if (!name.includes('node_modules') && (await fs.lstat(path)).isFile())
      hash.update(`${name}\0`).update(await fs.readFile(path))
  }
  return hash.digest('hex').slice(0, 12)
}

export const targetOf = (link: string): Promise<string | undefined> => fs.realpath(link).catch(unlessMissing)

/** Replaces the link atomically, or removes it if there is no target. */
export async function setLink(link: string, target: string | undefined): Promise<void> {
  const draft = `${link}.half`
  await fs.rm(target === undefined ? link : draft, { force: true })
  if (target !== undefined) {
    await fs.symlink(target, draft)
    await fs.rename(draft, link)
  }
  await syncFolder(dirname(link))
}

export const executableOf = (pid: string): Promise<string> => fs.readlink(`/proc/${pid}/exe`).catch(() => '')

/** Keeps the linked releases, those of running processes such as a resolver, and all folders of the operator. */
export async function removeUnusedReleases(home: string): Promise<void> {
  const used = await Promise.all([
    ...['current', 'previous'].map(name => targetOf(join(home, name))),
    ...(await fs.readdir('/proc')).map(executableOf),
  ])
  for (const name of await fs.readdir(home)) {
    const folder = join(home, name)
    if (!/^release-.+-[\da-f]{12}$/.test(name) || used.some(path => `${path}/`.startsWith(`${folder}/`)))
      continue
    // A partly deleted folder must not pass for the release.
    const stage = join(home, '.stage')
    await fs.rm(stage, { recursive: true, force: true })
    await fs.rename(folder, stage)
    await fs.rm(stage, { recursive: true })
  }
}

// `node test/installation/prepare.ts [--earlier] [--old-format]`: builds the releases for the servers of this
// folder, unless they are there. Each option adds the archive of that release of releases.ts.

import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageIn } from '../../cli/commands/upgrade/assemble-release.ts'
import { packDebian } from '../../deploy/debian-package.ts'
import { cloneWithPackages } from '../earlier-checkout.ts'
import { root } from '../groups.ts'
import { prepareOnce, sourceState } from '../prepared-files.ts'
import {
  dropHandshakes,
  earlier,
  earlierFolder,
  next,
  oldFormat,
  oldFormatFolder,
  raiseVersion,
  releasesFolder,
  version,
  withoutHttps,
} from './releases.ts'

using work = mkdtempDisposableSync(join(tmpdir(), 'inxt-releases-'))

function bundle(checkout: string, ...args: string[]): void {
  execFileSync(process.execPath, ['deploy/bundle.ts', ...args], { cwd: checkout, stdio: 'inherit' })
}

function deriveNextRelease(): void {
  const [presentName, nextName] = [`inxt-${version}-linux-x64`, `inxt-${next}-linux-x64`]
  const release = join(work.path, nextName)
  const tar = (...args: string[]) => execFileSync('tar', args, { cwd: work.path })
  tar('-xf', join(releasesFolder, `${presentName}.tar.gz`))
  renameSync(join(work.path, presentName), release)
  raiseVersion(packageIn(release))
  tar('-I', 'gzip --fast', '-cf', join(releasesFolder, `${nextName}.tar.gz`), nextName)
  packDebian(release, next, 'x64', releasesFolder)
  dropHandshakes(packageIn(release))
  tar('-I', 'gzip --fast', '-cf', join(releasesFolder, `inxt-${withoutHttps}-linux-x64.tar.gz`), nextName)
}

await prepareOnce(releasesFolder, sourceState(), () => {
  rmSync(releasesFolder, { recursive: true, force: true })
  bundle(root, '--release', '--arch', 'x64', '--out', releasesFolder)
  deriveNextRelease()
})

function bundleEarlier(commit: string, folder: string) {
  return prepareOnce(folder, commit, () => {
    const checkout = join(work.path, commit)
    cloneWithPackages(commit, checkout)
    bundle(checkout, '--out', folder)
  })
}

if (process.argv.includes('--earlier')) await bundleEarlier(earlier.commit, earlierFolder)
if (process.argv.includes('--old-format')) await bundleEarlier(oldFormat.commit, oldFormatFolder)

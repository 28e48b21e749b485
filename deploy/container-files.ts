// Packs the files with which Compose and Kubernetes run edges and resolvers, so that their users need no checkout.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const composeFiles = ['compose.yaml', 'compose.resolver.yaml']

/** Returns the path of the archive. The Compose files in it select this version, unless `.env` names another. */
export function packContainerFiles(version: string, out: string): string {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-containers-'))
  const copy = (from: string, to = from): void =>
    cpSync(join(import.meta.dirname, from), join(folder.path, to), { recursive: true })
  // A checkout may have a release archive and an `.env` in that folder.
  for (const name of ['.dockerignore', 'Containerfile', ...composeFiles, 'inxt-container', 'seccomp.json'])
    copy(join('container', name), name)
  copy('kubernetes')
  copy('private-network')
  for (const file of composeFiles.map(name => join(folder.path, name)))
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/(?<=INXT_VERSION:)\?[^}]*/g, `-${version}`))
  const archive = join(out, `inxt-${version}-containers.tar.gz`)
  const rights = ['--owner=0', '--group=0', '--mode=u=rwX,go=rX']
  execFileSync('tar', [...rights, '-czf', archive, '-C', folder.path, ...readdirSync(folder.path)])
  return archive
}

// Packs the files with which Compose and Kubernetes run edges, so that their users need no checkout.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Returns the path of the archive. The Compose file in it selects this version, unless `.env` names another. */
export function packContainerFiles(version: string, out: string): string {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-containers-'))
  const copy = (from: string, to = from): void =>
    cpSync(join(import.meta.dirname, from), join(folder.path, to), { recursive: true })
  // A checkout may have a release archive and an `.env` in that folder.
  for (const name of ['.dockerignore', 'Containerfile', 'compose.yaml', 'inxt-container', 'seccomp.json'])
    copy(join('container', name), name)
  copy('kubernetes')
  copy('private-network')
  const compose = join(folder.path, 'compose.yaml')
  writeFileSync(
    compose,
    readFileSync(compose, 'utf8').replaceAll(/(?<=INXT_VERSION:)\?[^}]*/g, `-${version}`),
  )
  const archive = join(out, `inxt-${version}-containers.tar.gz`)
  const rights = ['--owner=0', '--group=0', '--mode=u=rwX,go=rX']
  execFileSync('tar', [...rights, '-czf', archive, '-C', folder.path, ...readdirSync(folder.path)])
  return archive
}

// Packs the folder of a release as a Debian package, with the maintainer scripts of deploy/debian.

import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the path of the package in `out`. */
export function packDebian(release: string, version: string, arch: string, out: string): string {
  const root = mkdtempSync(`${release}-deb-`)
  try {
    for (const path of ['opt/inxt', 'usr/share/doc/inxt', 'usr/share/lintian/overrides'])
      mkdirSync(join(root, path), { recursive: true })
    execFileSync('cp', ['-al', release, join(root, 'opt/inxt/package')])
    copyFileSync(join(import.meta.dirname, '../LICENSE'), join(root, 'usr/share/doc/inxt/copyright'))
    const changes = execFileSync('gzip', ['-9nc', join(import.meta.dirname, '../CHANGELOG.md')])
    writeFileSync(join(root, 'usr/share/doc/inxt/changelog.gz'), changes)
    copyFileSync(
      join(import.meta.dirname, 'lintian-overrides'),
      join(root, 'usr/share/lintian/overrides/inxt'),
    )
    cpSync(join(import.meta.dirname, 'debian'), join(root, 'DEBIAN'), { recursive: true })
    const architecture = arch === 'x64' ? 'amd64' : arch
    // A tilde sorts a prerelease before its release.
    const control = `Package: inxt
Version: ${version.replace('-', '~')}
Architecture: ${architecture}
Maintainer: The INXT authors
Installed-Size: ${Number.parseInt(execFileSync('du', ['-sk', root], { encoding: 'utf8' }), 10)}
Depends: libatomic1, libc6 (>= 2.28), libstdc++6, bubblewrap, ca-certificates, iproute2, passwd,
 redis-tools | valkey-tools
Section: net
Priority: optional
Description: decentralised DNS and CDN edge network
 The command inxt, with Node.js and the runtime of functions. No service runs
 until "inxt network create" or "inxt edge join" has set up an edge, or
 "inxt resolver install" a resolver.
`
    writeFileSync(join(root, 'DEBIAN', 'control'), control)
    execFileSync('chmod', ['-R', 'u=rwX,go=rX', root])
    const file = join(out, `inxt_${version}_${architecture}.deb`)
    execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, file])
    return file
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

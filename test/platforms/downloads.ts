// Where prepare.ts puts what the checks need from registries, which they cannot reach themselves.

import { join } from 'node:path'
import packageJson from '../../package.json' with { type: 'json' }
import { testCache } from '../tools.ts'

export const downloads = join(testCache, 'platforms')

export function releaseName(arch: string): string {
  return `inxt-${packageJson.version}-linux-${arch}`
}

export function archiveFor(arch: string): string {
  return join(downloads, `${releaseName(arch)}.tar.gz`)
}

export const clusterPrograms = join(downloads, 'kubernetes', 'bin')

export const giteaProgram = join(downloads, 'gitea', 'bin', 'gitea')

/** Debian's packages of Docker are only unpacked here, because they would replace another Docker on the machine. */
export const dockerFolder = join(downloads, 'docker')
export const composeProgram = join(downloads, 'compose', 'bin', 'docker-compose')
/** Debian 12 with the packages of the Containerfile, as a tar archive. */
export const baseImage = join(downloads, 'debian-12.tar')

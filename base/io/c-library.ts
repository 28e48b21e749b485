// The C library of this Linux. The programs that come from npm are linked against glibc.

import { readFileSync } from 'node:fs'
import { Fault } from '../fault.ts'

function mappedFiles(): string {
  try {
    return readFileSync('/proc/self/maps', 'utf8')
  } catch {
    return ''
  }
}

function glibcVersion(): string | undefined {
  // A report would otherwise look up the name of every peer of a socket.
  Object.assign(process.report, { excludeNetwork: true })
  return (process.report.getReport() as { header: { glibcVersionRuntime?: string } }).header
    .glibcVersionRuntime
}

/** Returns `musl`, a text such as `glibc 2.36`, or undefined on another system. */
export function cLibrary(): string | undefined {
  if (mappedFiles().includes('/ld-musl-')) return 'musl'
  const version = glibcVersion()
  return version && `glibc ${version}`
}

/** `minor` is that of the oldest glibc 2 that `what` runs with. Fault tool/missing. */
export function requireGlibc(what: string, minor: number, library = cLibrary()): void {
  if (library === undefined || Number(library.split('.')[1]) >= minor) return
  const found = library === 'musl' ? 'musl, as Alpine does' : library
  throw new Fault('tool/missing', `${what} needs glibc 2.${minor} or later, and this system has ${found}`, {
    meaning: 'This system is not supported for it. Nothing was downloaded or changed.',
    hint: 'Use Debian 12, Ubuntu 24.04 or a later release, also as a container.',
  })
}

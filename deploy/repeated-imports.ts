// esbuild makes each bundle import every chunk that it needs, also those that its other chunks import already. Node.js
// resolves each of these imports, thousands for one command. So those that change nothing are removed.

import { dirname, join } from 'node:path'

/** Group 1: path of a side-effect import. Group 2: path of any other import. */
const importPattern = /^import "(\.[^"]+)";$|^(?:import .*|\}) from "(\.[^"]+)";$/gm

/** The keys are paths. Every file is still loaded, in the same order. Lines keep their numbers, for the source maps. */
export function withoutRepeatedImports(files: ReadonlyMap<string, string>): Map<string, string> {
  const importsOf = new Map(
    Array.from(files, ([path, text]) => {
      const found = text.matchAll(importPattern)
      return [path, Array.from(found, ([, bare, named]) => join(dirname(path), bare ?? named!))]
    }),
  )
  const prune = (path: string, text: string): string => {
    const loaded = new Set<string>()
    const load = (file: string): void => {
      if (loaded.has(file)) return
      loaded.add(file)
      importsOf.get(file)?.forEach(load)
    }
    return text.replace(importPattern, (line, bare?: string, named?: string) => {
      const file = join(dirname(path), bare ?? named!)
      if (bare !== undefined && loaded.has(file)) return ''
      load(file)
      return line
    })
  }
  return new Map(Array.from(files, ([path, text]) => [path, prune(path, text)]))
}

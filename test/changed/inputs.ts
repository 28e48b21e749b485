// The files that a module depends on: its imports, and the files and folders that it reads or starts.
//
// A module finds other files of the project from its own location or from the harness's constant for the root. A path
// of literals, in one of the forms below, is an input. Any other use of these could lead anywhere, so the whole project
// is an input, unless a comment declares the paths from the root: `// Test inputs: examples/sites cli/main.ts`.

import { posix } from 'node:path'
import { parseSync } from 'rolldown/utils'

/** Input that stands for every file. */
export const wholeProject = '.'

const location = /\bimport\.meta\.(?:url|dirname|filename|resolve)\b|\bprojectRoot\b/
const literalPaths = [
  /\bnew URL\(\s*'(?<path>[^']+)',\s*import\.meta\.url\b/g,
  /\bimport\.meta\.resolve\('(?<path>\.[^']+)'\)/g,
  /\bjoin\(\s*(?:import\.meta\.dirname|(?<root>projectRoot))(?<path>(?:,\s*'[^']+')+)/g,
]
/** Uses that lead to installed packages or to the module itself, and imports of the constant. */
const otherUses = /\bcreateRequire\(import\.meta\.url\)|\bimport\.meta\.filename\b|^import \{[^}]*\}/gm
const declaration = /^ *\/\/ Test inputs: (.*)/m

export const isModule = (path: string): boolean => /\.(tsx?|mjs)$/.test(path)

/** Returns paths relative to the root, as `path` is. A folder stands for all files below it. */
export function inputsOf(path: string, text: string): string[] {
  const declared = declaredInputs(text)
  const named = namedPaths(path, text).filter(one => one !== wholeProject || declared === undefined)
  return [...importsOf(path, text), ...named, ...(declared ?? [])]
}

export function declaredInputs(text: string): string[] | undefined {
  const paths = declaration.exec(text)?.[1]
  return paths === 'none' ? [] : paths?.split(' ')
}

function namedPaths(path: string, text: string): string[] {
  const paths: string[] = []
  let rest = text.replace(otherUses, '')
  for (const form of literalPaths) {
    for (const { groups } of rest.matchAll(form)) {
      const start = groups!['root'] ? wholeProject : posix.dirname(path)
      paths.push(posix.join(start, ...groups!['path']!.split(/[\s,']+/)).replace(/\/$/, ''))
    }
    rest = rest.replace(form, '')
  }
  return location.test(rest) ? [...paths, wholeProject] : paths
}

/** Returns the files of the project that the module loads when it runs. */
export function importsOf(path: string, text: string): string[] {
  const { staticImports, staticExports, dynamicImports } = parseSync(path, text).module
  // Node.js removes `import type { A }`, but loads the module of `import { type A }`.
  const isLoaded = ({ start }: { start: number }): boolean =>
    !/^(im|ex)port type /.test(text.slice(start, start + 12))
  const specifiers = [
    ...staticImports.filter(isLoaded).map(({ moduleRequest }) => moduleRequest.value),
    ...staticExports
      .filter(isLoaded)
      .flatMap(({ entries }) => entries.flatMap(({ moduleRequest }) => moduleRequest?.value ?? [])),
    ...dynamicImports.flatMap(
      ({ moduleRequest: { start, end } }) => /^'(.*)'$/.exec(text.slice(start, end))?.[1] ?? [],
    ),
  ]
  return specifiers.filter(one => one.startsWith('.')).map(one => posix.join(posix.dirname(path), one))
}

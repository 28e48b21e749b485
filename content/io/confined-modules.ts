// Finds the module that an import names, among the files of one folder and nowhere else.
//
// The rules are those of Node.js and bundlers: endings, index files, `node_modules`, `exports`, `imports`, `browser`,
// and `paths` of tsconfig.json. All paths are relative to the folder, and separated by '/'.

import { lstatSync, readFileSync, realpathSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, tooLarge } from '../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'

type Json = Readonly<Record<string, unknown>>

/** False for a module that `browser` disables; undefined if the folder lacks it. */
type Found = string | false | undefined

export interface ModuleRules {
  readonly conditions: readonly string[]
  readonly mainFields: readonly string[]
  /** The nearest tsconfig.json at or above this folder applies to all modules. */
  readonly codeFolder: string
}

const endings = ['.tsx', '.ts', '.jsx', '.js', '.css', '.json']
const isRelative = (name: string): boolean => /^\.\.?(\/|$)/.test(name)
const objectOf = (value: unknown): Json =>
  typeof value === 'object' && value !== null ? (value as Json) : {}
/** Guards against circular `extends`. */
const extendedMax = 16

export class ConfinedModules {
  readonly compilerOptions: Record<string, unknown> = {}
  readonly #top: string
  readonly #rules: ModuleRules
  readonly #parsed = new Map<string, Json>()
  #baseUrl: string | undefined
  #pathsFolder = '.'

  /** `top` is a real path. Faults here and in `resolve`: config/invalid, bytes/too-large. */
  constructor(top: string, rules: ModuleRules) {
    this.#top = top
    this.#rules = rules
    const config = this.#nearest(rules.codeFolder, 'tsconfig.json', 'jsconfig.json')
    if (config !== undefined) this.#readConfig(config, new Set())
  }

  /** Every read passes here. Returns undefined for all but a plain file inside the folder, without a link to it. */
  sourceOf(path: string): string | undefined {
    if (/^\/|(^|[/\\])\.\.([/\\]|$)/.test(path)) return undefined
    const source = join(this.#top, path)
    try {
      return lstatSync(source).isFile() && realpathSync(source) === source ? source : undefined
    } catch {
      return undefined
    }
  }

  resolve(name: string, importer: string, kind: 'import' | 'require'): Found {
    if (name.startsWith('/')) return undefined
    const folder = posix.dirname(importer)
    const found = isRelative(name)
      ? this.#fileOrFolder(posix.join(folder, name))
      : this.#named(name, folder, kind)
    return found ? (this.#forBrowsers(posix.dirname(found), found, kind) ?? found) : found
  }

  #named(name: string, folder: string, kind: string): Found {
    const own = folder.split('/').includes('node_modules') ? undefined : this.#byConfig(name)
    if (own !== undefined) return own
    if (!name.startsWith('#'))
      return this.#forBrowsers(folder, name, kind) ?? this.#package(name, folder, kind)
    const file = this.#nearest(folder, 'package.json')
    const target = file && this.#mapped(objectOf(this.#json(file)['imports']), name, kind)
    return target ? this.#target(target, posix.dirname(file), kind) : undefined
  }

  #target(name: string, folder: string, kind: string): string | undefined {
    return isRelative(name) ? this.#fileOrFolder(posix.join(folder, name)) : this.#package(name, folder, kind)
  }

  #package(name: string, folder: string, kind: string): string | undefined {
    const [, packageName = '', rest = ''] = /^((?:@[^/]+\/)?[^/]+)(.*)$/.exec(name) ?? []
    for (const above of foldersUp(folder)) {
      const root = posix.join(above, 'node_modules', packageName)
      const { exports } = this.#json(`${root}/package.json`)
      if (exports !== undefined && exports !== null) {
        const hasPaths = Object.keys(objectOf(exports)).some(key => key.startsWith('.'))
        const target = this.#mapped(hasPaths ? objectOf(exports) : { '.': exports }, `.${rest}`, kind)
        return target && this.#file(posix.join(root, target))
      }
      const found = this.#fileOrFolder(posix.join(root, rest))
      if (found !== undefined) return found
    }
    return undefined
  }

  /** Looks a name up in `exports` or `imports`. */
  #mapped(map: Json, name: string, kind: string): string | undefined {
    const conditions = [...this.#rules.conditions, kind, 'default']
    const choose = (target: unknown): string | undefined => {
      if (typeof target === 'string') return target
      return Object.entries(objectOf(target))
        .filter(([key]) => Array.isArray(target) || conditions.includes(key))
        .map(([, inner]) => choose(inner))
        .find(Boolean)
    }
    const [target, star] = matchIn(map, name)
    return choose(target)?.replaceAll('*', () => star)
  }

  /** `browser` may replace a package by its name, or a file by its path. */
  #forBrowsers(folder: string, name: string, kind: string): Found {
    const file = this.#nearest(folder, 'package.json')
    if (file === undefined) return undefined
    const root = posix.dirname(file)
    for (const [key, target] of Object.entries(objectOf(this.#json(file)['browser']))) {
      if (key !== name && this.#file(posix.join(root, key)) !== name) continue
      if (target === false) return false
      if (typeof target === 'string')
        return this.#target(target, root, kind) ?? this.#file(posix.join(root, target))
    }
    return undefined
  }

  #byConfig(name: string): string | undefined {
    const [targets, star] = matchIn(objectOf(this.compilerOptions['paths']), name)
    const base = this.#baseUrl ?? this.#pathsFolder
    const paths = Object.values(objectOf(targets)).flatMap(target =>
      typeof target === 'string' ? target.replace('*', () => star) : [],
    )
    if (this.#baseUrl !== undefined) paths.push(name)
    return paths.map(path => this.#fileOrFolder(posix.join(base, path))).find(Boolean)
  }

  #readConfig(file: string, seen: Set<string>): void {
    if (seen.has(file) || seen.add(file).size > extendedMax) return
    const folder = posix.dirname(file)
    const config = this.#json(file)
    for (const name of [config['extends']].flat()) {
      if (typeof name !== 'string') continue
      const found = [name, `${name}/tsconfig.json`].map(one => this.#target(one, folder, 'require'))
      const extended = found.find(path => path?.endsWith('.json'))
      if (extended !== undefined) this.#readConfig(extended, seen)
    }
    const options = objectOf(config['compilerOptions'])
    Object.assign(this.compilerOptions, options)
    if (typeof options['baseUrl'] === 'string') this.#baseUrl = posix.join(folder, options['baseUrl'])
    if (options['paths'] !== undefined) this.#pathsFolder = folder
  }

  #fileOrFolder(path: string): string | undefined {
    const file = this.#file(path)
    if (file !== undefined) return file
    const description = this.#json(posix.join(path, 'package.json'))
    return this.#rules.mainFields
      .map(field => description[field])
      .filter(main => typeof main === 'string')
      .flatMap(main => [main, `${main}/index`])
      .concat('index')
      .map(main => this.#file(posix.join(path, main)))
      .find(Boolean)
  }

  /** TypeScript imports `a.ts` as `a.js`. */
  #file(path: string): string | undefined {
    const typed = [path.replace(/\.([cm]?)jsx?$/, '.$1ts'), path.replace(/\.jsx?$/, '.tsx')]
    return [path, ...endings.map(ending => path + ending), ...typed].find(one => this.sourceOf(one))
  }

  #nearest(folder: string, ...names: string[]): string | undefined {
    return foldersUp(folder)
      .flatMap(above => names.map(name => posix.join(above, name)))
      .find(path => this.sourceOf(path))
  }

  /** A missing file is empty. */
  #json(path: string): Json {
    const source = this.sourceOf(path)
    if (source === undefined) return {}
    if (this.#parsed.has(path)) return this.#parsed.get(path)!
    if (lstatSync(source).size > fileLimits.text) throw tooLarge(path, fileLimits.text)
    try {
      this.#parsed.set(path, objectOf(parseJsonText(fileText(readFileSync(source)), keepLastKey)))
    } catch (cause) {
      throw new Fault('config/invalid', `${path} is not valid JSON`, { cause })
    }
    return this.#parsed.get(path)!
  }
}

/** The list ends with '.', which is the top. */
function foldersUp(folder: string): string[] {
  const above = posix.dirname(folder)
  return above === folder ? [folder] : [folder, ...foldersUp(above)]
}

/** Returns the value of the key that fits best, and the text for which its `*` stands. */
function matchIn(map: Json, name: string): [value: unknown, star: string] {
  if (Object.hasOwn(map, name)) return [map[name], '']
  const patterns = Object.keys(map).filter(key => key.includes('*'))
  for (const key of patterns.sort((a, b) => b.indexOf('*') - a.indexOf('*') || b.length - a.length)) {
    const [start = '', end = ''] = key.split('*')
    if (name.length >= key.length && name.startsWith(start) && name.endsWith(end))
      return [map[key], name.slice(start.length, name.length - end.length)]
  }
  return [undefined, '']
}

// Merges the sections `[context.NAME]` of `netlify.toml` that apply to a build into its top, as Netlify does.

import { Fault } from '../../base/fault.ts'
import { isObject } from '../../base/is-object.ts'

type Table = Readonly<Record<string, unknown>>

const builtIn = ['production', 'deploy-preview', 'branch-deploy', 'preview-server', 'dev']
/** Keys of `[build]` that a context has at its top level. */
const buildKeys = [
  'base',
  'command',
  'edge_functions',
  'environment',
  'functions',
  'ignore',
  'processing',
  'publish',
]

/** The branch's section takes precedence over the context's. Fault input/invalid for an unknown context. */
export function withContext(
  { context: all, ...top }: Table,
  context: string,
  branch: string | undefined,
): { readonly config: Table; readonly sections: readonly string[] } {
  const tables = isObject(all) ? all : {}
  const names = Object.keys(tables)
  const matching = (name: string): string[] =>
    names.includes(name)
      ? [name]
      : names.filter(one => one.endsWith('*') && name.startsWith(one.slice(0, -1)))
  if (!builtIn.includes(context) && matching(context).length === 0)
    throw new Fault('input/invalid', `netlify.toml has no context ${context}`, {
      hint: `Use one of these with --env: ${[...new Set([...builtIn, ...names])].join(', ')}`,
    })
  // A preview of a branch named "production" must not get the values of the live site.
  const ofBranch = branch === undefined || builtIn.includes(branch) ? [] : matching(branch)
  const sections = [...new Set([...matching(context), ...ofBranch])]
  const own = sections.map(name => tables[name]).filter(isObject)
  return { config: own.map(asTop).reduce(merged, top), sections }
}

function asTop(section: Table): Table {
  const isOfBuild = ([key, value]: [string, unknown]): boolean =>
    buildKeys.includes(key) && !(key.endsWith('functions') && typeof value === 'object')
  const entries = Object.entries(section)
  const build = Object.fromEntries(entries.filter(isOfBuild))
  return merged(Object.fromEntries(entries.filter(entry => !isOfBuild(entry))), { build })
}

/** Merges tables. Lists are replaced, except plugins, which are appended. */
function merged(first: Table, second: Table): Table {
  const changed = Object.entries(second).map(([key, value]) => {
    const before = Object.hasOwn(first, key) ? first[key] : undefined
    if (key === 'plugins' && Array.isArray(before)) return [key, before.concat(value)]
    return [key, isObject(before) && isObject(value) ? merged(before, value) : value]
  })
  return { ...first, ...Object.fromEntries(changed) }
}

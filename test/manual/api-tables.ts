// Finds all tables of the edge's HTTP API: the files in base/api/, and the `api.ts` or `api/` of each part.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RouteDefinition } from '../../base/api/route.ts'

export interface ApiTable {
  /** The comment at the top of the file. */
  readonly about: string
  readonly routes: readonly RouteDefinition[]
}

const root = join(import.meta.dirname, '../..')

export async function apiTables(): Promise<ApiTable[]> {
  const tables: ApiTable[] = []
  const folderOf = (path: string): string => path.replace(/^features/, 'services')
  const paths = globSync(['base/api/*.ts', '{services,features}/*/{api,api/*}.ts'], { cwd: root })
  for (const path of paths.sort((a, b) => (folderOf(a) < folderOf(b) ? -1 : 1))) {
    const text = readFileSync(join(root, path), 'utf8')
    const name = /^export const (\w+) = defineRoutes\(/m.exec(text)?.[1]
    if (name === undefined) continue
    const rows: Record<string, RouteDefinition> = (await import(join(root, path)))[name]
    tables.push({ about: text.split('\n')[0]!.replace('// ', ''), routes: Object.values(rows) })
  }
  return tables
}

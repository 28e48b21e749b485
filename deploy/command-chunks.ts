// The chunks of the everyday commands. A bundler makes a chunk for each combination of commands that share a module, so
// one command would load hundreds of files. Here only a few uses of the program count, and there are few combinations.
//
// Every use of a module is also a use of its imports, so these chunks cannot import each other in a cycle.

import { globSync } from 'node:fs'
import { join } from 'node:path'
import type { ChunkingContext, CodeSplittingGroup } from 'rolldown'

const entry = 'cli/main.ts'
/** Sources that a command imports dynamically on its way to an edge. */
const connecting = [
  entry,
  'client/io/follow-network.ts',
  'client/io/known-edges.ts',
  'client/keys/network-of-key.ts',
  'client/wallet/chain-access.ts',
  'registry-contract/io/wallet/key-signer.ts',
]
/** The sources of each command, without those that they import statically. */
export const everydayCommands = {
  publish: [...connecting, 'cli/commands/publish/publish.ts'],
  versions: [...connecting, 'cli/commands/publish/versions.ts'],
  logs: [...connecting, 'cli/commands/request-log/logs.ts'],
  records: [...connecting, 'cli/commands/domains/records.ts'],
  rule: [...connecting, 'cli/commands/rules/rule.ts'],
}
// Test inputs: cli/main.ts features
const pathOf = (source: string): string => join(import.meta.dirname, '..', source)

/** A module that no use names goes into the chunk of a command that needs it, which an edge would then load whole. */
const featuresOfEdges = globSync('features/*/{edge,service/io/open-feature}.ts', { cwd: pathOf('') })
/** Uses that share modules with these commands, and must not load the rest of their code. */
const otherUses = {
  help: [entry, 'cli/program.ts'],
  edge: [entry, 'cli/commands/edge/edge.ts', 'services/chain/io/built-in-chain.ts', ...featuresOfEdges],
  resolver: [entry, 'cli/commands/resolver/resolver.ts'],
}

/** An index of ethers leads to ENS and to typed data, which none of these uses needs. */
const unused = /ethers.lib\.esm.hash.(?!index|id\.)/

export function commandChunks(): CodeSplittingGroup {
  let usesByModule: Map<string, string[]> | undefined
  return {
    debugName: 'everyday commands',
    includeDependenciesRecursively: false,
    // The entry runs the command line, which an import of a chunk must not do.
    test: path => path !== pathOf(entry),
    name(path, graph) {
      usesByModule ??= findUses(graph)
      const uses = usesByModule.get(path) ?? []
      return uses.some(use => use in everydayCommands) ? uses.join('-') : null
    },
  }
}

function findUses(graph: ChunkingContext): Map<string, string[]> {
  const usesByModule = new Map<string, string[]>()
  for (const [use, sources] of Object.entries({ ...everydayCommands, ...otherUses })) {
    const paths = new Set(sources.map(pathOf))
    for (const path of paths) {
      const module = graph.getModuleInfo(path)
      if (module === null)
        throw new Error(`The chunks of ${use} name ${path}, which the program does not import`)
      for (const imported of module.importedIds) if (!unused.test(imported)) paths.add(imported)
      usesByModule.set(path, [...(usesByModule.get(path) ?? []), use])
    }
  }
  return usesByModule
}

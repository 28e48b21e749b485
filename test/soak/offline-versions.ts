// Rule 40: changed settings and an unpublish take versions offline, and edges keep their files all the same.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../harness/processes.ts'
import { isStoredBy } from './kept-blocks.ts'
import { Violation } from './model.ts'
import type { Soak } from './soak.ts'
import { hostOf, writeVersion } from './team.ts'

const [files, proxy] = ['shelf', 'relay']
/** An upload stays for three minutes, and its blocks for two more rounds. */
const deletionMs = 360_000

const run = async <T>(soak: Soak, words: string): Promise<T> =>
  soak.insist(() => soak.as<T>(soak.team.administrators[0]!, words))

/** Returns the check, which waits until the edges have deleted a version that was dropped last. */
export async function takeVersionsOffline(soak: Soak): Promise<() => Promise<void>> {
  const publish = async (name: string, options = '', settings?: object): Promise<string> => {
    const folder = join(soak.network.laptop.mountPoint, 'home', name)
    writeVersion(folder, 'page', soak.unique('v'))
    if (settings) writeFileSync(join(folder, '_proxy.json'), JSON.stringify(settings))
    return (await run<{ root: string }>(soak, `publish ./${name} ${name} --yes${options}`)).root
  }
  await publish(files)
  await publish(files, '', {})
  await run(soak, `unpublish ${files} --yes`)
  await publish(files)
  soak.origin.pages.set(hostOf({ name: proxy }), proxy)
  await run(soak, `proxy ${proxy} http://${soak.network.bed.hub}`)
  await run(soak, `proxy ${proxy} --concurrency 50 --yes`)
  await run(soak, `unpublish ${proxy} --yes`)
  const dropped = await publish('bin')
  await publish('bin', ' --drop-earlier')

  return async () => {
    const isStored = (root: string) => isStoredBy(soak.network.edges, root)
    await until(
      'a dropped version is deleted',
      deletionMs,
      async () => !(await isStored(dropped)) || undefined,
    )
    for (const name of [files, proxy]) {
      const versions = await run<{ cid: string | null }[]>(soak, `history ${name}`)
      const roots = versions.flatMap(({ cid }) => cid ?? [])
      // The cache in memory can hide a loss from a rollback.
      for (const root of roots)
        if (!(await isStored(root))) throw new Violation(40, `no edge has all blocks of ${root} of ${name}`)
      for (const root of roots.reverse()) await run(soak, `rollback ${name} ${root} --yes`)
      soak.log(`${name} has returned to each of its ${roots.length} versions`)
    }
    await run(soak, `unpublish ${proxy} --yes`)
  }
}

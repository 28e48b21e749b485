// Answers the routes that update and switch the lists.

import { dirname, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import type { ListState, ListUpdate, listRoutes } from '../api/lists.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { shortListName } from '../recursive/local-answers.ts'
import type { Handlers } from './call.ts'

export function listHandlers(resolver: LocalResolver): Handlers<typeof listRoutes> {
  return {
    async updateLists({ body: { list } }) {
      const lists: ListUpdate[] = []
      for (const file of new Set(filesMeant(list, resolver.status().lists)))
        lists.push(...(await update(resolver, file)))
      return { lists }
    },
    async switchList({ body: { list, isDisabled } }) {
      const { lists, configuration } = resolver.status()
      if (!lists.some(({ file, kind }) => file === list && (kind === 'block' || kind === 'unblock')))
        throw new Fault('input/invalid', `${list.slice(0, 200)} is not one of the block and allow lists`)
      // A path in the file begins at its folder, and that of an option at the working directory.
      const entry = isUrl(list) ? list : resolve(list)
      const isOther = (text: string): boolean =>
        entry !== (isUrl(text) ? text : resolve(dirname(configuration!.file), text))
      await resolver.change(({ disabledLists = [] }) => ({
        disabledLists: [...disabledLists.filter(isOther), ...(isDisabled ? [entry] : [])],
      }))
      return {}
    },
  }
}

/** Without a name, returns all lists that are switched on. A name that fits none is left to `update` to refuse. */
function filesMeant(name: string | undefined, lists: readonly ListState[]): string[] {
  if (name === undefined) return lists.filter(list => !list.isDisabled).map(list => list.file)
  if (lists.some(list => list.file === name)) return [name]
  const named = lists.filter(list => shortListName(list.file) === name || list.title === name)
  const active = named.filter(list => !list.isDisabled)
  return active.length > 0 ? active.map(list => list.file) : [named[0]?.file ?? name]
}

/** Begins again if changed settings have replaced the lists meanwhile, which ends their downloads. */
async function update(resolver: LocalResolver, file: string): Promise<ListUpdate[]> {
  const { lists, services } = resolver.policy
  const isOfServices = services.files().some(state => state.file === file)
  const updates = await (isOfServices ? services.update() : lists.update(file))
  return lists === resolver.policy.lists ? updates : update(resolver, file)
}

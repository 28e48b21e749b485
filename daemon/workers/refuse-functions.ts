// Stands in for functions in a program that was built without them. As ordinary files, their code and the files behind
// their middleware would be public, so a site that has functions is not served at all.

import { Fault } from '../../base/fault.ts'
import type { Content, FunctionTable, SiteFunctions } from '../../edge/dependencies.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'

const everyPath: FunctionTable = { match: () => ({ route: '' }), answersRest: true }

export function refuseFunctions(content: Pick<Content, 'resolve'>): SiteFunctions {
  return {
    connect() {},
    async find({ root }, { signal }) {
      return (await content.resolve(root, optionsFile, signal)).kind === 'file' ? everyPath : undefined
    },
    request: () =>
      Promise.reject(new Fault('function/unavailable', 'this program was built without functions')),
  }
}

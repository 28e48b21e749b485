// Allows GET and HEAD for sites, answers OPTIONS, and refuses other methods with 405.
//
// This step follows `edgeHost`, because the edge's own routes accept uploads, and `originForOtherMethods`, which
// forwards other methods if a rule of the site names an origin.

import { errorPage } from '../error-page.ts'
import type { IngressStep } from '../request-context.ts'
import { emptyResponse } from '../semantics/message.ts'

export const siteMethods: readonly string[] = ['GET', 'HEAD', 'OPTIONS']
const allow = ['Allow', siteMethods.join(', ')] as const

export function allowedMethods(): IngressStep {
  return (context, next) => {
    const { method: requested } = context.request
    if (requested === 'OPTIONS') return emptyResponse(204, [allow])
    if (siteMethods.includes(requested)) return next(context)
    const text = {
      status: 405,
      title: 'Method not allowed',
      what: `The request used the method ${requested.slice(0, 40)}.`,
      meaning: 'An edge serves published sites, which are read-only.',
      hint: `Use one of ${siteMethods.join(', ')}. Owners change a site with: inxt publish <folder> <name>`,
    }
    return errorPage(text, [allow])
  }
}

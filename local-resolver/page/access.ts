// Answers the routes for the password.

import type { accessRoutes } from '../api/access.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import type { Handlers } from './call.ts'
import { hashPassword, type PageSignIn } from './sign-in.ts'

export function accessHandlers(resolver: LocalResolver, signIn: PageSignIn): Handlers<typeof accessRoutes> {
  return {
    async setPassword({ body }) {
      const passwordHash = await hashPassword(body.password)
      await resolver.change(() => ({ passwordHash }))
      return {}
    },
    signIn: async ({ body, client, now }) => ({
      token: await signIn.signIn(body.password, resolver.settings.passwordHash, client, now),
    }),
    signOut({ token }) {
      signIn.signOut(token)
      return {}
    },
  }
}

// The dashboard's page of partners.

import { SignedIn } from '../../dashboard/page/wallet/sign-in.tsx'
import { Partners } from './page/partners.tsx'

const Page = () => (
  <SignedIn>
    <Partners />
  </SignedIn>
)

export const pages = { partners: { title: 'Partners', network: 'private', Page } } as const

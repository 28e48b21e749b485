// A new site, from a folder or from an existing server.

import { Card, Heading } from '../controls/layout.tsx'
import { ConnectServer } from '../proxy/origin.tsx'
import { Publish } from '../publish/publish.tsx'

export function NewSite() {
  return (
    <div class="narrow">
      <Heading title="New site" above={['Sites', '#sites']} />
      <div class="grid">
        <Card class="wide" title="Publish a folder" note="You see the changes before anything is published.">
          <Publish />
        </Card>
        <Card
          class="wide"
          title="Or connect an existing server"
          note="The edges forward requests to it, and cache its responses."
          tools={<ConnectServer />}
        />
      </div>
    </div>
  )
}

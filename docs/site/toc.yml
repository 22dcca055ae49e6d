# The top bar of the site. scripts/site puts this folder beside a copy of the repository's files.
- {name: Manual, href: docs/}
- {name: API, href: api/, topicHref: api/Csmr.Entities.yml}
- {name: Changelog, href: CHANGELOG.md}

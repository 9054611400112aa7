extends: [recommended-strict]
rules:
  # Each operation has a `default` response, which covers all errors.
  operation-4xx-response: off
  # Redocly does not see the references in `x-lineSchema`. Spectral finds unused components.
  no-unused-components: off

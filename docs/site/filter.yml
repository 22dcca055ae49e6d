# Orleans generates public types for its serializer.
apiRules:
  - exclude: {uidRegex: ^OrleansCodeGen}

# The attributes of tests have the path of their source file on the machine that builds.
attributeRules:
  - exclude: {uidRegex: ^Xunit}

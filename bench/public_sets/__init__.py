"""__init__.py: the manifest and the conversions of the public datasets."""

"""Installs the schema again, so that its view `runs` counts the attempts of a stopped run."""

import importlib

from django.db import migrations

_initial = importlib.import_module("claviger.django.migrations.0001_initial")


class Migration(migrations.Migration):
    dependencies = [("claviger", "0001_initial")]
    operations = [migrations.RunPython(_initial.install, migrations.RunPython.noop, atomic=False)]

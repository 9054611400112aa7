<?xml version="1.0" encoding="UTF-8"?>
<component type="desktop-application">
  <id>org.dynakv.Admin</id>
  <metadata_license>CC0-1.0</metadata_license>
  <project_license>GPL-3.0-or-later</project_license>
  <name>DynaKV Admin</name>
  <summary>See and edit what a DynaKV cluster stores</summary>
  <developer_name>The DynaKV authors</developer_name>
  <description>
    <p>
      DynaKV is a distributed key-value store whose nodes are all equal. DynaKV Admin connects to
      any of them.
    </p>
    <ul>
      <li>The members of the cluster with their state, kept up to date</li>
      <li>The keys, page by page and by prefix, however many there are</li>
      <li>Values viewed and edited as JSON, checked before they are written</li>
      <li>Switches to another node if its node fails, and tells you so</li>
    </ul>
  </description>
  <launchable type="desktop-id">dynakv-admin.desktop</launchable>
  <provides>
    <binary>dynakv-admin</binary>
  </provides>
  <content_rating type="oars-1.1"/>
  <releases>
    <release version="0.3.0" type="development" date="2027-01-09"/>
    <release version="0.2.0" type="development" date="2027-01-06"/>
    <release version="0.1.0" type="development" date="2026-11-22"/>
  </releases>
</component>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cachalot</groupId>
  <artifactId>cachalot</artifactId>
  <version>0.14.0</version>
  <name>Cachalot</name>
  <description>Distributed locks with fencing tokens, through Cachalot agents</description>
  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
</project>
